using System.Buffers.Binary;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

internal enum HandoverPhase
{
    /// <summary>
    /// The leader takes no more requests, and waits until its proposals are committed and on the disks.
    /// </summary>
    Draining,

    /// <summary>The epoch has ended. The successor knows, and closes its link when it is ready for learners.</summary>
    Offered,

    /// <summary>The other learners know the successor, and close their links.</summary>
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
    private const int AnswersInTimeout = 4;

    private Instant _deadline = leader.Now + (ensemble.LeaderTimeout > 0
        ? ensemble.LeaderTimeout
        : DrainWithoutLeaseMs);
    private LearnerHandler? _next;

    public HandoverPhase Phase { get; private set; }

    /// <summary>Null until the other learners were told.</summary>
    public long? Successor { get; private set; }

    private Proposals Proposals => leader.Proposals;

    private bool IsCommitted => Proposals.Committed == Proposals.Last && Proposals.Synced == Proposals.Last;

    public void Advance(Instant now)
    {
        var isLate = now >= _deadline;
        switch (Phase)
        {
            case HandoverPhase.Draining when leader.Ended is not null:
                Finish();
                break;
            case HandoverPhase.Draining when isLate || (IsCommitted && !leader.Learners.Exists(IsAwaited)):
                EndEpoch(now);
                break;
            case HandoverPhase.Offered when _next!.Link.Closed:
                Announce(now);
                break;
            case HandoverPhase.Offered or HandoverPhase.Announced when isLate:
            case HandoverPhase.Announced when leader.Learners.TrueForAll(learner => learner.Link.Closed):
                Finish();
                break;
        }
    }

    // A leader that stops waits for all followers: after an edit of the files, those that lag can be a quorum.
    private bool IsAwaited(LearnerHandler learner) => learner is { State: HandlerState.Active, IsObserver: false }
        && learner.Acked < Proposals.Last && (wanted ?? learner.Server) == learner.Server;

    private void EndEpoch(Instant now)
    {
        var next = wanted is not { } server ? successors.Best(now)
            : successors.ObjectionTo(server, now, isLeaving: false) is null ? successors.Find(server)
            : null;
        if (next is null || !IsCommitted || next.Acked < Proposals.Last)
        {
            leader.End($"{why}; the servers elect the next leader");
            Finish();
            return;
        }

        leader.End($"{why}; server {next.Server} leads from now on");
        (_next, Phase, _deadline) = (next, HandoverPhase.Offered, now + (ensemble.LeaderTimeout / AnswersInTimeout));
        CloseLinks(learner => learner.State != HandlerState.Active);
        NameSuccessorTo(next);
    }

    private void Announce(Instant now)
    {
        (Successor, Phase) = (_next!.Server, HandoverPhase.Announced);
        _deadline = now + (ensemble.LeaderTimeout / AnswersInTimeout);
        CloseLinks(learner => !learner.TakesSuccessor);
        leader.Learners.FindAll(learner => !learner.Link.Closed).ForEach(NameSuccessorTo);
        Advance(now);
    }

    private void Finish()
    {
        Phase = HandoverPhase.Done;
        CloseLinks(_ => true);
    }

    // The learner closes the link. If this server did, a reset could destroy the packet.
    private void NameSuccessorTo(LearnerHandler learner)
    {
        var data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, _next!.Server);
        ensemble.Peers.Send(learner.Link, PacketType.HandOver, Proposals.Last, data);
    }

    private void CloseLinks(Predicate<LearnerHandler> which) =>
        leader.Learners.FindAll(which).ForEach(learner => ensemble.Peers.Close(learner.Link));
}
