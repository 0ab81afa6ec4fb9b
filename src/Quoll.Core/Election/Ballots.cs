namespace Quoll.Core.Election;

/// <summary>The votes of other voters in one round, and the leaders of those that have one.</summary>
internal sealed class Ballots
{
    private readonly Dictionary<long, Vote> _votes = [];
    private readonly Dictionary<long, Notification> _settled = [];

    public void Clear()
    {
        _votes.Clear();
        _settled.Clear();
    }

    /// <summary>A server has no leader any more.</summary>
    public void OnLooking(long server) => _settled.Remove(server);

    public void OnVote(long server, Vote vote) => _votes[server] = vote;

    public void OnSettled(long server, in Notification received) => _settled[server] = received;

    public bool HasVoted(long server, Vote vote) => _votes.TryGetValue(server, out var its) && its == vote;

    public bool Leads(long server) => _settled.TryGetValue(server, out var its) && its.State == ServerState.Leading;

    /// <summary>The servers that have the same leader as the sender of this message.</summary>
    public HashSet<long> WithLeaderOf(Notification received) =>
        [.. _settled.Where(other => other.Value.HasSameLeader(received)).Select(other => other.Key)];

    /// <summary>The servers that still look, and have this vote.</summary>
    public IEnumerable<long> StillVotingFor(Vote vote) =>
        _votes.Where(other => other.Value == vote && !_settled.ContainsKey(other.Key)).Select(other => other.Key);
}
