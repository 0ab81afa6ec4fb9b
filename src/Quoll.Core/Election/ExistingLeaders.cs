using Quoll.Core.Quorum;

namespace Quoll.Core.Election;

/// <summary>
/// Joins a leader that was elected under another list of voters. While an operator changes the members by editing each
/// server's file, the lists differ, so a running leader may lack a quorum of the voters that this server lists. An
/// ordinary election would ignore that leader, and could elect a second one.
/// </summary>
/// <param name="self">This server's id.</param>
/// <param name="members">The ensemble.</param>
internal sealed class ExistingLeaders(long self, Membership members)
{
    /// <summary>The server by whose word this one has joined such a leader; null if it has not.</summary>
    public long? JoinedThrough { get; private set; }

    private IReadOnlyDictionary<long, Member> Listed => members.Current.Members;

    /// <summary>A new election begins.</summary>
    public void Forget()
    {
        JoinedThrough = null;
        members.SetOutsideLeader(null);
    }

    /// <summary>
    /// True if this server joins the sender's leader. A leader in its file must say itself that it leads. For another
    /// one, the sender's word is enough, and its vote has the address.
    /// </summary>
    public bool TryJoin(long from, in Notification received)
    {
        var leader = received.Vote.Leader;
        if (received.State == ServerState.Looking || leader == self || !Listed.ContainsKey(from))
            return false;
        var outside = Listed.ContainsKey(leader) ? null : members.Others.LineOfLeader(from, leader);
        if (outside is null && (from != leader || !members.Others.HasOtherVoters(from)))
            return false;
        members.SetOutsideLeader(outside);
        JoinedThrough = from;
        return true;
    }

    /// <summary>True if another server follows one that this server's file has as an observer, and so does not ask.</summary>
    public bool MustAskLeaderOf(long from, in Notification received) =>
        received.State != ServerState.Looking && received.Vote.Leader != from
        && Listed.GetValueOrDefault(received.Vote.Leader) is { IsObserver: true } && members.Current.IsFromFile;
}
