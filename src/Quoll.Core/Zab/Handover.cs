using System.Buffers.Binary;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

internal enum HandoverPhase
{
    /// <summary>
    /// The leader takes no more requests, and waits until its proposals are committed, and on the successor's disk.
    /// </summary>
    Draining,

    /// <summary>The epoch has ended. The learners are told the successor, and close their links.</summary>
    Announced,

    Done,
}

/// <summary>
/// Ends an epoch without an uncommitted transaction, and names the next leader, so that there is no election. If
/// anything takes too long, the epoch ends all the same, and the servers elect. Recovery checks a named leader as it
/// checks an elected one.
/// </summary>
/// <param name="leader">The leader.</param>
/// <param name="successors">The servers that can lead next.</param>
/// <param name="wanted">The next leader; null if this server stops, and any other will do.</param>
/// <param name="why">The reason, for the log.</param>
/// <param name="ensemble">The ensemble.</param>
internal sealed class Handover(Leader leader, Successors successors, long? wanted, string why, Ensemble ensemble)
{
    private const int DrainWithoutLeaseMs = 2_000;

    private readonly Instant _began = leader.Now;
    private Instant _deadline = leader.Now + (ensemble.LeaderTimeout > 0
        ? ensemble.LeaderTimeout
        : DrainWithoutLeaseMs);

    public HandoverPhase Phase { get; private set; }

    private Proposals Proposals => leader.Proposals;

    // This server's disk does not count: a quorum has the history, and no role begins here before the log is synced.
    private bool IsCommitted => Proposals.Committed == Proposals.Last;

    // A change is answered when it is applied, which sometimes has to wait for this server's log.
    private bool IsAnswered => IsCommitted && Proposals.Count == 0;

    public void Advance(Instant now)
    {
        var isLate = now >= _deadline;
        switch (Phase)
        {
            case HandoverPhase.Draining when leader.Ended is not null:
                Finish();
                break;
            case HandoverPhase.Draining when isLate || (IsAnswered && !leader.Learners.Exists(IsAwaited)):
                EndEpoch(now);
                break;
            case HandoverPhase.Announced when isLate || !leader.Learners.Exists(IsListening):
                Finish();
                break;
        }
    }

    private static bool IsListening(LearnerHandler learner) => learner is { Link.Closed: false, Lease.IsRunning: true };

    // A leader that stops waits for all followers: after an edit of the files, those that lag can be a quorum.
    private bool IsAwaited(LearnerHandler learner) => learner is { State: HandlerState.Active, IsObserver: false }
        && !IsReady(learner) && (wanted ?? learner.Server) == learner.Server;

    // A successor must answer first. All learners would wait for one that has just failed.
    private bool IsReady(LearnerHandler learner) =>
        learner.Acked >= Proposals.Last && (!IsListening(learner) || learner.Pings.AnsweredUpTo >= _began);

    private void EndEpoch(Instant now)
    {
        var next = wanted is not { } server ? successors.Best(now, IsReady)
            : successors.ObjectionTo(server, now, isLeaving: false) is null ? successors.Find(server)
            : null;
        if (next is null || !IsCommitted || !IsReady(next))
        {
            leader.End(EndCause.Handover, $"{why}; the servers elect the next leader");
            Finish();
            return;
        }

        var text = $"{why}; server {next.Server} leads from now on";
        leader.End(EndCause.Handover, text, new NextRole.Appoint(next.Server));
        (Phase, _deadline) = (HandoverPhase.Announced, now + ensemble.LeaderTimeout);
        var data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, next.Server);

        // A learner that is told closes its links. If this server did, a reset could destroy the packet.
        foreach (var learner in leader.Learners.OrderBy(learner => learner != next))
        {
            if (learner.TakesSuccessor)
                ensemble.Peers.Send(learner.Link, PacketType.HandOver, Proposals.Last, data);
            else
                learner.Close(ensemble.Peers);
        }
    }

    private void Finish()
    {
        Phase = HandoverPhase.Done;
        leader.Learners.ForEach(learner => learner.Close(ensemble.Peers));
    }
}
