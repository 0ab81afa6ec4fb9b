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
    /// <summary>Asks the members that are not among these servers.</summary>
    public async Task<EnsembleState> CompleteAsync(IEnumerable<SurveyedServer> given, CancellationToken stop)
    {
        var named = await Task.WhenAll(given.Select(IdentifyAsync));
        var missing = ensemble.Members.Keys.Except(named.Select(server => server.Answer.Id).OfType<long>()).Order();
        var found = (await Task.WhenAll(missing.Select(id => AskAsync(ensemble.Members[id], stop)))).ToList();

        // The caller may have named all members, the silent ones by addresses that their lines do not have.
        var areMembers = named.Length == ensemble.Members.Count
            && named.Count(server => server.Answer.Id is null) == found.Count(IsSilent);
        if (areMembers)
            found.RemoveAll(IsSilent);

        SurveyedServer[] all = [.. named, .. found];
        var leader = Array.Find(all, server => server.Answer.Role == ServerRole.Leader)?.Report;
        if (all.Any(server => server.Answer.Serves))
            all = [.. all.Select(server => IsSilent(server) ? SeenBy(leader, server) : server)];
        var members = all.Select(server => server.Answer).Where(server => areMembers || server.Id is not null);
        return new EnsembleState(all, members.Any(server => server.Serves) ? members : null, ensemble);
    }

    private static bool IsSilent(SurveyedServer server) => server.Answer.Role == ServerRole.Silent;

    private async Task<SurveyedServer> IdentifyAsync(SurveyedServer server)
    {
        var answer = server.Answer;
        foreach (var member in answer.Id is null ? ensemble.Members.Values : [])
        {
            var address = routeTo(member).Addresses.Of(member);
            if (address is not null && await ClientAddresses.AreSameAsync(address, answer.Name))
                return server with { Answer = answer with { Id = member.Id } };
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
            server = server with { Answer = server.Answer with { IsAsked = false } };
        if (route.Addresses.IsGuess(member))
        {
            server = IsSilent(server)
                ? server with
                {
                    Answer = server.Answer with { Why = $"{server.Answer.Why} (the client port had to be guessed)" },
                }
                : await identify(server);
            if (IsStranger(server, member))
                return Unknown(member, $"a server of another ensemble answers at {address}");
        }
        else if (HostAddresses.IsWildcard(member.Addresses[0].Host))
        {
            // This address reaches the caller's machine, where another member may run.
            server = await identify(server);
        }

        return (server.Answer.Id ?? member.Id) == member.Id
            ? server with { Answer = server.Answer with { Id = member.Id } }
            : Unknown(member, $"server {server.Answer.Id} answers at {address} instead");
    }

    // Two servers of a machine cannot have the same port for followers. Their own lines may say 0.0.0.0.
    private static bool IsStranger(SurveyedServer server, Member member) => server.Ensemble is { } own
        ? own.Members.GetValueOrDefault(member.Id)?.Addresses[0].QuorumPort != member.Addresses[0].QuorumPort
        : server.Answer.Role == ServerRole.Standalone;

    private static SurveyedServer Unknown(Member member, string why) =>
        new(new ServerAnswer($"server {member.Id}", member.Id, false, ServerRole.Silent, why) { IsAsked = false })
        {
            HasAddress = false,
        };

    // The leader knows all voters that are in sync, but not the observers of its followers.
    // Without its report, silence at a guessed port proves nothing.
    private SurveyedServer SeenBy(OwnReport? leader, SurveyedServer server)
    {
        if (server.Answer is not { Id: { } id } answer)
            return server;
        var isGuess = !server.IsNamed && routeTo(ensemble.Members[id]).Addresses.IsGuess(ensemble.Members[id]);
        if (leader is null)
            return isGuess ? server with { Answer = answer with { IsAsked = false } } : server;
        var (votes, isInSync) = (ensemble.Voters.Contains(id), leader.Learners.Contains(id));
        if (isInSync && (isGuess || !answer.IsAsked))
            answer = answer with { IsAsked = false, Role = votes ? ServerRole.Follower : ServerRole.Observer };
        else if (isInSync)
            answer = answer with { Why = $"{answer.Why} (but the leader lists this server as in sync)" };
        else if (votes && !answer.IsAsked)
            answer = answer with
            {
                IsAsked = true,
                Why = "it may be down, since the leader does not list it as synced",
            };
        return server with { Answer = answer };
    }
}
