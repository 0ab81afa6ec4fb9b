using Quoll.Core.Quorum;

namespace Quoll.Core.Election;

/// <summary>
/// The members whose last vote showed no history. If all are empty, the ensemble is new. A quorum would not prove that:
/// its disks may be missing. This class only observes, and changes no election.
/// </summary>
internal sealed class EmptyMembers(long self, Membership members)
{
    private readonly HashSet<long> _empty = [];

    public bool AreAllOthers => members.Current.Members.Keys.All(id => id == self || _empty.Contains(id));

    public void OnNotification(long from, in Notification received)
    {
        // A server without a vote hides its history, but only a leader gives a list a version.
        var hasHadLeader = (members.Others.ConfigOf(from) ?? members.Current).Version != 0;
        if (IsEmpty(received) && !hasHadLeader && members.Current.Members.ContainsKey(from))
            _empty.Add(from);
        else
            _empty.Remove(from);
    }

    /// <summary>True if the sender has no history. A voter never votes for a shorter one than its own.</summary>
    public static bool IsEmpty(in Notification received) =>
        received is { State: ServerState.Looking, Vote: { Zxid.Value: <= 0, PeerEpoch: 0 or long.MinValue } };
}
