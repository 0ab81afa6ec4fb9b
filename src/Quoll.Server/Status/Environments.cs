using System.Globalization;
using System.Runtime.InteropServices;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Status;

/// <summary>The answer to <c>envi</c>: Apache's keys, each with its nearest equivalent in this process.</summary>
internal static class Environments
{
    public static string Render() =>
        "Environment:\n" + string.Concat(All().Select(each => $"{each.Key}={each.Value}\n"));

    public static IEnumerable<(string Key, string Value)> All()
    {
        var memory = GC.GetGCMemoryInfo();
        return
        [
            ("zookeeper.version", ServerCounters.FullVersion),
            ("host.name", Environment.MachineName),
            ("java.version", ""),
            ("java.vendor", ""),
            ("java.home", RuntimeEnvironment.GetRuntimeDirectory()),
            ("java.class.path", AppContext.BaseDirectory),
            ("java.library.path", ""),
            ("java.io.tmpdir", Path.GetTempPath()),
            ("java.compiler", RuntimeInformation.FrameworkDescription),
            ("os.name", SystemFacts.Name),
            ("os.arch", SystemFacts.Processor),
            ("os.version", $"{Environment.OSVersion.Version}"),
            ("user.name", Environment.UserName),
            ("user.home", Environment.GetFolderPath(Environment.SpecialFolder.UserProfile)),
            ("user.dir", Environment.CurrentDirectory),
            ("os.memory.free", Megabytes(memory.TotalAvailableMemoryBytes - memory.MemoryLoadBytes)),
            ("os.memory.max", Megabytes(memory.TotalAvailableMemoryBytes)),
            ("os.memory.total", Megabytes(memory.TotalCommittedBytes)),
        ];
    }

    /// <summary>Those of the system and the user.</summary>
    public static IEnumerable<(string Key, string Value)> OfSystem() =>
        All().Where(each => each.Key.StartsWith("os.", StringComparison.Ordinal) || each.Key.StartsWith("user.", StringComparison.Ordinal))
            .Where(each => !each.Key.StartsWith("os.memory", StringComparison.Ordinal));

    private static string Megabytes(long bytes) => (bytes / (1024 * 1024)).ToString(CultureInfo.InvariantCulture) + "MB";
}
