using Quoll.Core;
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
        + "The local data is unchanged. "
        + "If this server has the history that you want to keep, the leader is the one to rejoin. "
        + Command(from, config);

    public static string OfTrees(long leader, ServerConfig config) =>
        $"this server follows server {leader}, but their data trees differ, and no server can tell which "
        + "is right. This server is still serving. To remove the difference, make it rejoin the ensemble. "
        + Command(leader, config);

    private static string Command(long from, ServerConfig config)
    {
        var file = config.File is { } path ? Path.GetFullPath(path) : "zoo.cfg";
        return "A rejoin moves the local files aside and copies the leader's data, so writes that exist only here are "
            + $"lost. To give them up, run: quoll rejoin {ShellQuote.Quote(file)} --from {from}";
    }
}
