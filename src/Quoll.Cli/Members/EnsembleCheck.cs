using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Members;

/// <summary>Decides from the answers of its servers whether one leads an ensemble, and all others serve.</summary>
internal static class EnsembleCheck
{
    /// <summary>Returns what is wrong; null if the ensemble is whole.</summary>
    /// <remarks><see cref="SyncProof"/> checks whether the servers have all transactions.</remarks>
    public static string? Problem(IReadOnlyCollection<AskedServer> servers)
    {
        foreach (var server in servers)
        {
            if (ProblemOf(server) is { } problem)
                return problem;
        }

        var leaders = servers.Where(server => server.Leads).ToArray();
        if (leaders.Length != 1)
        {
            return leaders.Length == 0
                ? "no server leads the ensemble"
                : $"{string.Join(" and ", leaders.Select(leader => leader.Server))} each claim to be the leader";
        }

        return servers.Select(server => IfAhead(server, leaders[0])).FirstOrDefault(why => why is not null);
    }

    /// <summary>Returns why a server has no role in an ensemble; null if it has one.</summary>
    public static string? ProblemOf(AskedServer server) =>
        !server.Answers ? $"{server.Server} does not answer: {server.Why}"
        : !server.IsReady ? $"{server.Server} is not serving clients"
        : server.HasOthers ? null
        : $"{server.Server} is not in an ensemble ({server.Mode}): its configuration has no server.N entries";

    /// <summary>Returns a fault that leaves no healthy quorum during a restart; null if there is none.</summary>
    public static string? FaultOfOthers(
        EnsembleConfig list, IReadOnlyDictionary<long, AskedServer> members, VoterLinks links, string restarting)
    {
        var id = members.Keys.FirstOrDefault(member => members[member].Server == restarting, -1);
        var others = members.Keys.Intersect(list.Voters).Where(voter => voter != id).ToList();
        var faulty = others.FindAll(voter => members[voter].Fault is not null);
        var healthy = others.Except(faulty).ToList();
        if (new VoterTally(list, healthy, links).CanStop(id))
            return null;
        return faulty is [var first, ..]
            ? $"{members[first].Server} {members[first].Fault!.Summary}"
            : links.BrokenAmong(healthy).FirstOrDefault()?.ToString();
    }

    private static string? IfAhead(AskedServer server, AskedServer leader) =>
        server.Zxid is { } zxid && leader.Zxid is { } last && new Zxid(zxid).Epoch > new Zxid(last).Epoch
            ? $"{server.Server} is at zxid 0x{zxid:x}, in a later epoch than the leader {leader.Server}. "
                + "A member cannot be ahead of its leader, so check whether one of them belongs to another ensemble"
            : null;
}
