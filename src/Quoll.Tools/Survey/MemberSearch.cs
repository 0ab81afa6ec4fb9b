using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.Findings;

namespace Quoll.Tools.Survey;

/// <summary>The answers of the members before and after a change, by their ids.</summary>
internal sealed record ChangedMembers(Dictionary<long, SurveyedServer> Old, Dictionary<long, SurveyedServer> New)
{
    /// <summary>This machine may have no route to the members, so their silence proves nothing.</summary>
    public bool IsBlind { get; init; }

    /// <summary>The links between the old members.</summary>
    public VoterLinks Links { get; init; } = VoterLinks.Unknown;

    /// <summary>Returns a problem if a server still runs whose id another one is to take; otherwise null.</summary>
    public string? IfOldRuns(long id) =>
        Old.GetValueOrDefault(id) is { Runs: true } old && old.Name != New.GetValueOrDefault(id)?.Name
            ? $"the old server at {old.Name} has not been stopped yet"
            : null;
}

/// <summary>
/// Picks the server of each member from a survey. A line's address alone is not enough, because the line may have
/// 0.0.0.0, a port without TLS, or a name that only the servers resolve.
/// </summary>
/// <param name="surveyed">The servers of the survey.</param>
/// <param name="questions">Asks further servers.</param>
/// <param name="stop">Cancels the search.</param>
internal sealed class MemberSearch(
    IReadOnlyList<SurveyedServer> surveyed, ServerQuestions questions, CancellationToken stop)
{
    /// <summary>The servers of <c>--server</c>.</summary>
    public IReadOnlyList<SurveyedServer> Named { get; } = [.. surveyed.Where(server => server.IsNamed)];

    /// <summary>Returns the members by their ids, without those whose address for clients is unknown.</summary>
    public Task<Dictionary<long, SurveyedServer>> FindAsync(EnsembleConfig list) =>
        ByIdAsync(list.Members.Values, member => FindAsync(member, list, successor: null));

    /// <summary>Returns the members that the survey has asked. Those in <c>--server</c> keep their addresses.</summary>
    public Task<Dictionary<long, SurveyedServer>> AsSurveyedAsync(EnsembleConfig list) =>
        ByIdAsync(list.Members.Values, member => Task.FromResult(WithIdOf(member).FirstOrDefault()));

    /// <summary>Returns the members before and after a change, in which a new server may take an old id.</summary>
    public async Task<ChangedMembers> FindAsync(EnsembleConfig before, EnsembleConfig after)
    {
        var staying = after.Members.Values.Where(Stays).Select(member => member.Id).ToHashSet();
        var added = await ByIdAsync(
            after.Members.Values.ExceptBy(staying, member => member.Id), member => FindNewAsync(member, after));
        var old = await ByIdAsync(
            before.Members.Values, member => FindAsync(member, before, added.GetValueOrDefault(member.Id)));
        return new(old, old.IntersectBy(staying, each => each.Key).Concat(added).ToDictionary())
        {
            IsBlind = old.All(each => !each.Value.Serves
                || MayBeProxy(each.Value, before.Members[each.Key], before)),
            Links = SurveyedServer.LinksOf(old.Values),
        };

        bool Stays(Member member) => before.Members.TryGetValue(member.Id, out var was) && Stated(member, after) switch
        {
            null => was.Addresses.SequenceEqual(member.Addresses),
            var address => address == Stated(was, before),
        };
    }

    private static async Task<Dictionary<long, SurveyedServer>> ByIdAsync(
        IEnumerable<Member> members, Func<Member, Task<SurveyedServer?>> find)
    {
        var found = await Task.WhenAll(members.Select(async member => (member.Id, Server: await find(member))));
        return found.Where(each => each.Server is not null).ToDictionary(each => each.Id, each => each.Server!);
    }

    private async Task<SurveyedServer?> FindAsync(Member member, EnsembleConfig list, SurveyedServer? successor)
    {
        var found = WithIdOf(member).FirstOrDefault(server => !ReferenceEquals(server, successor));
        var isSettled = found is { Answers: true }
            && (!MayBeProxy(found, member, list) || HostAddresses.IsWildcard(member.Addresses[0].Host));
        if (isSettled)
            return found;
        if (Stated(member, list) is not { } address)
            return found is { Answers: true } ? await FindAtOwnHostAsync(member, list, found) : found;
        var stated = await questions.IdentifyAsync(await AskAsync(address));
        if ((stated.Id ?? member.Id) != member.Id)
            return found;
        return stated.Answers ? stated : found ?? stated;
    }

    // As in the survey, an entry without a client port is tried at the known one. Only the id can confirm that guess.
    private async Task<SurveyedServer> FindAtOwnHostAsync(Member member, EnsembleConfig list, SurveyedServer proxy)
    {
        var addresses = new ClientAddresses(list, questions.UsesTls, ClientAddresses.PortOf(proxy.Name));
        if (addresses.Of(member) is not { } guess)
            return proxy;
        var server = await questions.IdentifyAsync(await AskAsync(guess));
        return server.Answers && server.Id == member.Id ? server : proxy;
    }

    // Unless each member is named, such an address may be a tunnel, or a load balancer that picks another server later.
    private bool MayBeProxy(SurveyedServer server, Member member, EnsembleConfig list) =>
        server.IsNamed && Named.Count < list.Members.Count && server.Name != Stated(member, list);

    // The id is not enough: the old server may have it, too, and a mistake in the new line must not go unnoticed.
    private async Task<SurveyedServer?> FindNewAsync(Member member, EnsembleConfig list)
    {
        var address = Stated(member, list);
        foreach (var server in WithIdOf(member))
        {
            var hasLine = server.Ensemble?.Members.GetValueOrDefault(member.Id) is { } own
                && own.Addresses.SequenceEqual(member.Addresses) && own.ClientPort == member.ClientPort;
            if (hasLine || (address is not null && await ClientAddresses.AreSameAsync(address, server.Name)))
                return server;
        }

        return address is null ? null : await AskAsync(address);
    }

    private IEnumerable<SurveyedServer> WithIdOf(Member member) => surveyed
        .Where(server => server is { HasAddress: true, IsAsked: true } && server.Id == member.Id)
        .OrderByDescending(server => server.Answers);

    private async Task<SurveyedServer> AskAsync(string address) =>
        surveyed.FirstOrDefault(server => server.Name == address) ?? await questions.AskAsync(address, stop);

    private string? Stated(Member member, EnsembleConfig list) => ClientAddresses.Stated(
        member, list.Members.Values, Named.Select(server => server.Name), questions.UsesTls);
}
