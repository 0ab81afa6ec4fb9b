using Quoll.Core;
using Quoll.Protocol;
using Quoll.Server.Config;

namespace Quoll.Server.Status;

/// <summary>Tells an operator that a server stays out of its ensemble, and which command ends that.</summary>
internal static class ConflictText
{
    /// <summary>The name of the line that follows the answer of a server that does not serve.</summary>
    public const string Field = "Conflict";

    public const string Advice = "Decide which history to keep: see \"Histories that diverge\" in the manual.";

    /// <summary>Null if the server has no conflict.</summary>
    public static string? Of(Introspection about, ServerConfig config) =>
        about.Conflict is { } conflict ? Of(conflict.From, conflict.Why, config) : null;

    public static string Of(long from, string why, ServerConfig config) =>
        $"this server does not follow the leader, because their histories conflict: {why}. "
        + "The local data is unchanged. To keep it, and discard the writes that only the other servers have, see "
        + $"\"Histories that diverge\" in docs/operate/recovery.md. {Command(from, config)}";

    public static string OfTrees(long leader, ServerConfig config) =>
        $"this server follows server {leader}, but their data trees differ, and no server can tell which "
        + "is right. This server is still serving. To remove the difference, make it rejoin the ensemble. "
        + Command(leader, config);

    private static string Command(long from, ServerConfig config)
    {
        var file = config.File is { } path ? Path.GetFullPath(path) : "zoo.cfg";
        var host = config.Quorum.Self.Addresses[0].Host;
        var here = $"server {config.Quorum.ServerId}{(HostAddresses.IsWildcard(host) ? "" : $" ({host})")}";
        return $"To discard the writes that only {here} has, and copy the leader's data, run there: "
            + $"quoll rejoin {ShellQuote.Quote(file)} --from {from}";
    }
}
