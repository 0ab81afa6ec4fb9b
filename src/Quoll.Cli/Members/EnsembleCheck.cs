using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>Decides from the answers of its servers whether one leads an ensemble, and all others serve.</summary>
internal static class EnsembleCheck
{
    /// <summary>Returns what is wrong; null if the ensemble is whole.</summary>
    /// <remarks><see cref="SyncProof"/> checks whether the servers have all transactions.</remarks>
    public static string? Problem(IReadOnlyCollection<SurveyedServer> servers)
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
                : $"{string.Join(" and ", leaders.Select(leader => leader.Name))} each claim to be the leader";
        }

        return servers.Select(server => IfAhead(server, leaders[0])).FirstOrDefault(why => why is not null);
    }

    /// <summary>Returns why a server has no role in an ensemble; null if it has one.</summary>
    public static string? ProblemOf(SurveyedServer server) =>
        !server.Answers ? $"{server.Name} does not answer: {server.Why}"
        : server.Contact != Contact.Answered ? $"{server.Name} cannot be queried: {server.Why}"
        : !server.IsReady ? $"{server.Name} is not serving clients"
        : server.HasOthers ? null
        : $"{server.Name} is not in an ensemble ({server.Mode}): its configuration has no server.N entries";

    /// <summary>Returns a fault that leaves no healthy quorum during a restart; null if there is none.</summary>
    public static string? FaultOfOthers(
        EnsembleConfig list, IReadOnlyDictionary<long, SurveyedServer> members, string restarting)
    {
        var links = SurveyedServer.LinksOf(members.Values);
        var id = members.Keys.FirstOrDefault(member => members[member].Name == restarting, -1);
        var others = members.Keys.Intersect(list.Voters).Where(voter => voter != id).ToList();
        var faulty = others.FindAll(voter => members[voter].Fault is not null);
        var healthy = others.Except(faulty).ToList();
        if (new VoterTally(list, healthy, links).CanStop(id))
            return null;
        return faulty is [var first, ..]
            ? $"{members[first].Name} {members[first].Fault!.Summary}"
            : links.BrokenAmong(healthy).FirstOrDefault()?.ToString();
    }

    private static string? IfAhead(SurveyedServer server, SurveyedServer leader) =>
        server.Zxid is { } zxid && leader.Zxid is { } last && new Zxid(zxid).Epoch > new Zxid(last).Epoch
            ? $"{server.Name} is at zxid 0x{zxid:x}, in a later epoch than the leader {leader.Name}. "
                + "A member cannot be ahead of its leader, so check whether one of them belongs to another ensemble"
            : null;
}
