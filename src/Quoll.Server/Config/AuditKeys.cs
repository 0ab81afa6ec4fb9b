using static Quoll.Server.Config.KeyKinds;

namespace Quoll.Server.Config;

/// <summary>The keys of <see cref="AuditSettings"/>. Only the first is Apache's: its servers configure the rest in their logging.</summary>
internal static class AuditKeys
{
    private const string FailedLogins = "authFailure";
    private const string RefusedConnections = "connectionRefused";
    private const string Reasons = "reason";

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        Flag("audit.enable", "false", (c, v) => c with { Audit = c.Audit with { Enabled = v } })
            .Means("Write an audit log."),
        Text("audit.file", null, "a file", (c, v) =>
            v.Length == 0 || v.Contains('\0') ? null : c with { Audit = c.Audit with { File = Path.GetFullPath(v) } })
            .Means("By default `audit.log` in `dataDir`. `/dev/stdout` works if it is a pipe, as in a container."),
        Choice("audit.whenFull", "drop", ["drop", "wait"], (c, v) =>
            c with { Audit = c.Audit with { WaitsWhenFull = v == "wait" } })
            .Means("When 16 MB wait for the file, `drop` leaves out records and logs how many, and `wait` stops "
                + "reading requests."),
        Choice("audit.format", "text", ["text", "json"], (c, v) =>
            c with { Audit = c.Audit with { IsJson = v == "json" } })
            .Means("`text`: the lines of Apache's servers. `json`: one object in each line."),
        Text("audit.add", "", $"a comma-separated list of {FailedLogins}, {RefusedConnections} and {Reasons}", Add)
            .Means("A list of additions to Apache's lines: `authFailure`, `connectionRefused`, and `reason` (the "
                + "error of a failed operation)."),
    ];

    private static ServerConfig? Add(ServerConfig config, string text)
    {
        var words = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (words.Except([FailedLogins, RefusedConnections, Reasons]).Any())
            return null;
        return config with
        {
            Audit = config.Audit with
            {
                HasFailedLogins = words.Contains(FailedLogins),
                HasRefusedConnections = words.Contains(RefusedConnections),
                HasReasons = words.Contains(Reasons),
            },
        };
    }
}
