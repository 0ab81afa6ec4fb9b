using Quoll.Core.Quorum;

namespace Quoll.Core.Election;

/// <summary>
/// The present votes of the other voters, for a server that lacks confirmed writes. Once all of them look for a leader,
/// no voter has a better history than the best of these votes.
/// </summary>
/// <param name="self">This server's id.</param>
/// <param name="members">The ensemble.</param>
internal sealed class Offers(long self, Membership members)
{
    /// <summary>
    /// Around a new connection, a server repeats its last message. That may be the vote of a long past election, so
    /// only what it sends after this time counts.
    /// </summary>
    private const int RepeatsForMs = 1_000;

    private readonly Dictionary<long, Instant> _firstHeard = [];
    private readonly Dictionary<long, Notification> _looking = [];

    public bool AreComplete => members.Voters.All(voter => voter == self || _looking.ContainsKey(voter));

    /// <summary>A new election begins.</summary>
    public void Forget() => _looking.Clear();

    /// <summary>The connection to a server was made or lost.</summary>
    public void OnConnectionChanged(long server)
    {
        _firstHeard.Remove(server);
        _looking.Remove(server);
    }

    public bool HasHistoryOf(long voter) => _looking.TryGetValue(voter, out var offer) && offer.Vote.HasHistory;

    public void OnReceived(long voter, in Notification received, Instant now)
    {
        _firstHeard.TryAdd(voter, now);

        // A vote for this server is from before its loss, and hides the sender's own history.
        var showsHistory = received.State == ServerState.Looking && received.Vote.Leader != self;
        if (showsHistory && now - _firstHeard[voter] >= RepeatsForMs)
            _looking[voter] = received;
        else
            _looking.Remove(voter);
    }

    /// <summary>The best of this server's own vote, and of those for servers that can be elected.</summary>
    public Vote Best(Vote own, IReadOnlyCollection<long> refused) => _looking.Values.Select(message => message.Vote)
        .Where(vote => IsElectable(vote) && !refused.Contains(vote.Leader))
        .Aggregate(own, (best, vote) => vote.Beats(best) ? vote : best);

    /// <summary>The messages, in the order of their rounds.</summary>
    public List<KeyValuePair<long, Notification>> ToList() => [.. _looking.OrderBy(offer => offer.Value.Round)];

    private bool IsElectable(Vote vote) => vote.HasHistory && members.WeightOf(vote.Leader) != 0
        && (members.Voters.Contains(vote.Leader) || members.Nominees.Contains(vote.Leader));
}
