using Quoll.Protocol;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Members;

/// <summary>Decides from the answers of its servers whether an ensemble is whole: one server leads, and all others are in sync.</summary>
internal static class EnsembleCheck
{
    /// <summary>Returns what is wrong; null if the ensemble is whole.</summary>
    /// <param name="servers">The answers of all servers.</param>
    /// <param name="reached">A zxid that the leader had before; each server must have it by now.</param>
    public static string? Problem(IReadOnlyCollection<AskedServer> servers, long reached)
    {
        foreach (var server in servers)
        {
            if (ProblemOf(server) is { } problem)
                return problem;
        }

        var leaders = servers.Where(server => server.Mode == "leader").ToArray();
        if (leaders.Length != 1)
            return leaders.Length == 0 ? "no server leads" : $"{string.Join(" and ", leaders.Select(leader => leader.Server))} lead";
        return servers.Select(server => Lag(server, leaders[0], reached)).FirstOrDefault(lag => lag is not null);
    }

    /// <summary>Returns why a server has no role in an ensemble; null if it has one.</summary>
    public static string? ProblemOf(AskedServer server) =>
        !server.Answers ? $"{server.Server} does not answer: {server.Why}"
        : server is { Serves: false } or { LacksLease: true } ? $"{server.Server} does not serve clients"
        : server.HasOthers ? null
        : $"{server.Server} runs alone ({server.Mode}): its configuration has no lines server.N";

    /// <summary>Returns why a server is not in sync with the leader; null if it is.</summary>
    private static string? Lag(AskedServer server, AskedServer leader, long reached)
    {
        if (server.Zxid is not { } zxid || leader.Zxid is not { } last)
            return null;
        if (new Zxid(zxid).Epoch > new Zxid(last).Epoch)
            return $"{server.Server} is at 0x{zxid:x}, in a later epoch than {leader.Server}: it may belong to another ensemble";

        // A leader that was just elected may report the start of its epoch, which is the zxid of no transaction.
        return zxid < reached && new Zxid(reached).Counter != 0
            ? $"{server.Server} is at 0x{zxid:x}, and the leader was at 0x{reached:x}"
            : null;
    }
}
