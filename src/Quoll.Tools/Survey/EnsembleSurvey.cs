using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>
/// Finds all members of an ensemble from some of its servers, for <c>status</c>, <c>top</c>, <c>doctor</c> and the
/// console.
/// </summary>
/// <param name="ensemble">The members.</param>
/// <param name="routeTo">Says where and how to ask a member.</param>
/// <param name="identify">Adds the id of a server that has not reported it.</param>
internal sealed class EnsembleSurvey(
    EnsembleConfig ensemble, Func<Member, MemberRoute> routeTo, Func<SurveyedServer, Task<SurveyedServer>> identify)
{
    /// <summary>The voters to which the follower that asks has no connection for elections.</summary>
    public IReadOnlyCollection<long> Unlinked { get; init; } = [];

    /// <summary>Asks the members that are not among these servers.</summary>
    public async Task<EnsembleState> CompleteAsync(IEnumerable<SurveyedServer> given, CancellationToken stop)
    {
        var named = await Task.WhenAll(given.Select(IdentifyAsync));
        var missing = ensemble.Members.Keys.Except(named.Select(server => server.Id).OfType<long>()).Order();
        var found = (await Task.WhenAll(missing.Select(id => AskAsync(ensemble.Members[id], stop)))).ToList();

        // The caller may have named all members, the silent ones by addresses that their lines do not have.
        var areMembers = named.Length == ensemble.Members.Count
            && named.Count(server => server.Id is null) == found.Count(IsSilent);
        if (areMembers)
            found.RemoveAll(IsSilent);

        SurveyedServer[] all = [.. named, .. found];
        var leader = Array.Find(all, server => server.Leads)?.Report;
        if (all.Any(server => server.HasRole))
            all = [.. all.Select(server => IsSilent(server) ? SeenBy(leader, server) : server)];
        var members = all.Where(server => areMembers || server.Id is not null);
        return new EnsembleState(all, members.Any(server => server.HasRole) ? members : null, ensemble);
    }

    private static bool IsSilent(SurveyedServer server) => server.Role == ServerRole.Silent;

    private async Task<SurveyedServer> IdentifyAsync(SurveyedServer server)
    {
        foreach (var member in server.Id is null ? ensemble.Members.Values : [])
        {
            var address = routeTo(member).Addresses.Of(member);
            if (address is not null && await ClientAddresses.AreSameAsync(address, server.Name))
                return server with { Id = member.Id };
        }

        return await identify(server);
    }

    private async Task<SurveyedServer> AskAsync(Member member, CancellationToken stop)
    {
        var route = routeTo(member);
        if (route.Addresses.Of(member) is not { } address)
            return Unknown(member, route.Obstacle);
        var server = await route.Questions.AskAsync(address, stop);
        if (IsSilent(server) && !route.TrustsSilence)
            server = server with { IsAsked = false };
        if (route.Addresses.IsGuess(member))
        {
            server = IsSilent(server)
                ? server with { Why = $"{server.Why} (the client port had to be guessed)" }
                : await identify(server);
            if (IsStranger(server, member))
                return Unknown(member, $"a server of another ensemble answers at {address}");
        }
        else if (HostAddresses.IsWildcard(member.Addresses[0].Host))
        {
            // This address reaches the caller's machine, where another member may run.
            server = await identify(server);
        }

        return (server.Id ?? member.Id) == member.Id
            ? server with { Id = member.Id }
            : Unknown(member, $"server {server.Id} answers at {address} instead"
                + (route.Addresses.IsGuess(member) ? ", so add the client address to its server.N entry" : ""));
    }

    // Two servers of a machine cannot have the same port for followers. Their own lines may say 0.0.0.0.
    private static bool IsStranger(SurveyedServer server, Member member) => server.Ensemble is { } own
        ? own.Members.GetValueOrDefault(member.Id)?.Addresses[0].QuorumPort != member.Addresses[0].QuorumPort
        : server.Role == ServerRole.Standalone;

    private static SurveyedServer Unknown(Member member, string why) =>
        new($"server {member.Id}", Contact.Refused, why) { Id = member.Id, IsAsked = false, HasAddress = false };

    // The leader knows all voters that are in sync, but not the observers of its followers.
    // Without its report, silence at a guessed port proves nothing.
    private SurveyedServer SeenBy(OwnReport? leader, SurveyedServer server)
    {
        if (server.Id is not { } id)
            return server;
        var isGuess = !server.IsNamed && routeTo(ensemble.Members[id]).Addresses.IsGuess(ensemble.Members[id]);
        if (leader is null && Unlinked.Contains(id) && (isGuess || !server.IsAsked))
            return server with { IsAsked = true, Why = "it may be down, since its election port is not connected" };
        if (leader is null)
            return isGuess ? server with { IsAsked = false } : server;
        var (votes, isInSync) = (ensemble.Voters.Contains(id), leader.Learners.Contains(id));
        if (isInSync && (isGuess || !server.IsAsked))
            return server with { IsAsked = false, Role = votes ? ServerRole.Follower : ServerRole.Observer };
        if (isInSync)
            return server with { Why = $"{server.Why} (but the leader lists this server as in sync)" };
        var why = server.Answers
            ? $"{server.Why} (and the leader does not list it as synced)"
            : "it may be down, since the leader does not list it as synced";
        return votes && !server.IsAsked ? server with { IsAsked = true, Why = why } : server;
    }
}
