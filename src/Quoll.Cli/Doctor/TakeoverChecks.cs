using System.Text.RegularExpressions;
using Quoll.Tools.Findings;

namespace Quoll.Cli.Doctor;

/// <summary>Checks that systemd cannot start Debian's ZooKeeper where Quoll's service has replaced it.</summary>
internal static partial class TakeoverChecks
{
    private const string OwnConfig = "/etc/quoll/zoo.cfg";
    private const string OldConfig = "/etc/zookeeper/conf/zoo.cfg";
    private const string Backups = "/var/backups";
    private const string OldUnit = "/etc/systemd/system/zookeeper.service";
    private const string Enabled = "/etc/systemd/system/multi-user.target.wants/quoll.service";

    private static readonly string[] OldServices =
        [OldUnit, "/usr/lib/systemd/system/zookeeper.service", "/etc/init.d/zookeeper"];

    /// <param name="configFile">The full path of the configuration that is being checked.</param>
    /// <param name="root">The directory that stands for the machine's root.</param>
    public static IEnumerable<Finding> Run(string? configFile, string root = "")
    {
        if (configFile is not (OwnConfig or OldConfig) || !File.Exists(root + Enabled))
            return [];
        try
        {
            if (!CanOldServiceStart(root) || !IsReplaced(root))
                return [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [Finding.Warn(FindingKind.ServiceUnchecked,
                $"Could not check the service zookeeper: {e.Message}", "Run this command as root.")];
        }

        return
        [
            Finding.Warn(FindingKind.ApacheService,
                "A systemd unit that requires zookeeper.service can start Apache's server, "
                + "which would serve its old data.",
                "If Quoll has replaced that server, run: sudo /usr/share/quoll/take-over --block-old-service"),
        ];
    }

    private static bool CanOldServiceStart(string root)
    {
        if (!File.Exists(root + OldConfig) || File.Exists($"{root}{OldUnit}.d/quoll-take-over.conf"))
            return false;
        var isMaskOrAlias = Path.GetFileName(new FileInfo(root + OldUnit).LinkTarget) is "null" or "quoll.service";
        return !isMaskOrAlias && Array.Exists(OldServices, path => File.Exists(root + path));
    }

    // A takeover leaves a directory, which the operator may delete. Servers that run side by side have different ports.
    private static bool IsReplaced(string root)
    {
        if (Directory.Exists(root + Backups) && Directory.GetDirectories(root + Backups, "quoll-take-over.*") is not [])
            return true;
        return PortIn(root + OldConfig) is { } port && port == PortIn(root + OwnConfig);
    }

    private static string? PortIn(string file) =>
        ClientPort().Matches(File.ReadAllText(file)).LastOrDefault()?.Groups["port"].Value;

    [GeneratedRegex(@"^\s*clientPort[\s=:]+(?<port>\d+)", RegexOptions.Multiline)]
    private static partial Regex ClientPort();
}
