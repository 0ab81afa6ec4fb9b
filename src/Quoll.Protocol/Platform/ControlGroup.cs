using System.Globalization;

namespace Quoll.Protocol.Platform;

/// <summary>Reads the memory limits of Linux's cgroup v2.</summary>
internal static class ControlGroup
{
    /// <summary>The lowest <c>memory.high</c> of this process's group and its ancestors; null for none.</summary>
    public static long? MemoryHigh() => OfThisProcess(MemoryHigh);

    /// <summary>As <see cref="MemoryHigh()"/>, but <c>memory.max</c> counts, too.</summary>
    public static long? MemoryLimit() => OfThisProcess(MemoryLimit);

    internal static long? MemoryHigh(string[] groups, string[] mounts) => Lowest(groups, mounts, "memory.high");

    internal static long? MemoryLimit(string[] groups, string[] mounts) =>
        Lowest(groups, mounts, "memory.high", "memory.max");

    private static long? OfThisProcess(Func<string[], string[], long?> read) =>
        OperatingSystem.IsLinux() ? read(LinesOf("/proc/self/cgroup"), LinesOf("/proc/self/mountinfo")) : null;

    private static long? Lowest(string[] groups, string[] mounts, params string[] files) =>
        (from line in groups
         where line.StartsWith("0::", StringComparison.Ordinal)
         from mount in mounts
         where mount.Contains(" - cgroup2 ", StringComparison.Ordinal)
         let fields = mount.Split(' ')
         from directory in DirectoriesOf(line[3..], root: fields[3], mountPoint: fields[4])
         from file in files
         from text in LinesOf(Path.Combine(directory, file))
         select BytesOf(text)).Min();

    // In a container, the mount may show only a part of the hierarchy.
    private static IEnumerable<string> DirectoriesOf(string group, string root, string mountPoint)
    {
        root = root.TrimEnd('/');
        if (!$"{group}/".StartsWith($"{root}/", StringComparison.Ordinal))
            return [];
        var names = group[root.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
        return Enumerable.Range(0, names.Length + 1)
            .Select(depth => Path.Combine(mountPoint, string.Join('/', names.Take(depth))));
    }

    // A group without a limit has the word "max".
    private static long? BytesOf(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var bytes) && bytes > 0 ? bytes : null;

    private static string[] LinesOf(string file) => File.Exists(file) ? File.ReadAllLines(file) : [];
}
