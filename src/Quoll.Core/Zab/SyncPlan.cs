using Quoll.Protocol;

namespace Quoll.Core.Zab;

internal enum SyncKind
{
    /// <summary>The learner's history is the beginning of the leader's: the leader sends the rest.</summary>
    Diff,

    /// <summary>The learner has transactions that the leader does not have: it deletes them first.</summary>
    Truncate,

    /// <summary>The leader sends a snapshot, and then the log after it.</summary>
    Snapshot,

    /// <summary>
    /// A snapshot of this epoch: newer than all that is on the learner's disk, so that no restart loads that again.
    /// </summary>
    SnapshotOfEpoch,

    /// <summary>The learner waits for the next snapshot, because too much was logged after the newest one.</summary>
    NewSnapshot,
}

/// <summary>The way to synchronize a learner: the first step, and the transaction after which the leader sends its log.</summary>
internal readonly record struct SyncPlan(SyncKind Kind, Zxid From = default)
{
    /// <param name="learner">The last transaction that the learner has.</param>
    /// <param name="history">The leader's history.</param>
    /// <param name="cutsExactly">
    /// The learner truncates its log exactly as told. An Apache server may keep the next transaction, or a newer snapshot.
    /// </param>
    public static SyncPlan For(Zxid learner, History history, bool cutsExactly)
    {
        if (history.LastUpTo(learner) is not { } common)
            return new SyncPlan(SyncKind.Snapshot);
        if (common == learner)
            return new SyncPlan(SyncKind.Diff, common);

        // No transaction has counter 0, so this learner has nothing of that epoch. If this server has the epoch, it also has all that came
        // before.
        if (learner.IsEpochStart && (learner == default || history.HasEpoch(learner.Epoch)))
            return new SyncPlan(SyncKind.Diff, common);
        return cutsExactly ? new SyncPlan(SyncKind.Truncate, common) : new SyncPlan(SyncKind.SnapshotOfEpoch);
    }
}
