using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>
/// Decides when an observer leaves because its disk takes no transactions. A leader drops such a follower, but an
/// observer acknowledges nothing. Its clients would stay and get no event, so one that waits for a lock would block all
/// behind it. Times are those of <see cref="Ensemble.Awake"/>.
/// </summary>
internal sealed class LearnerDiskWatch(Ensemble ensemble)
{
    private Instant _keptUpAt;
    private Instant _othersCouldWriteAt;
    private Instant _commitsKeptUpAt;   // the last commit, or the last ping that named no uncommitted proposal
    private Instant _commitsStalledAt;   // the last ping which showed that no server can commit

    /// <summary>
    /// True if committed transactions have waited for half of <c>syncLimit</c>. The leader drops a follower after all
    /// of it, by its own clock.
    /// </summary>
    public bool Hangs => ensemble.DiskHasFreeSpace && ensemble.Awake - _keptUpAt >= ensemble.SyncTime / 2;

    /// <summary>The disk has synced something, or nothing was waiting for it.</summary>
    public void OnProgress() => _keptUpAt = ensemble.Awake;

    /// <summary>A commit has arrived, or the leader has said that a quorum has free space.</summary>
    public void OnOthersCanWrite() => _othersCouldWriteAt = ensemble.Awake;

    public void OnCommit()
    {
        OnOthersCanWrite();
        _commitsKeptUpAt = ensemble.Awake;
    }

    /// <summary>
    /// Takes a ping that has arrived behind the commits, with the master's last proposal. One ping cannot show a stall:
    /// after a quiet period, it may name a proposal that is about to be committed.
    /// </summary>
    public void OnPing(Zxid proposed, Proposals proposals)
    {
        if (proposed <= proposals.Committed)
            _commitsKeptUpAt = ensemble.Awake;
        else if (ensemble.Awake - _commitsKeptUpAt >= ensemble.SyncTime / 2)
            _commitsStalledAt = ensemble.Awake;
    }

    /// <summary>The reason to leave; null if there is none. Must be called regularly.</summary>
    public string? WhyLeave(Proposals proposals)
    {
        if (proposals.Synced >= proposals.Committed)
            OnProgress();

        // The disks of all servers often fill together. Then no server has newer data for long, and reads must go on.
        var waited = (ensemble.DiskHasFreeSpace ? ensemble.Awake : _othersCouldWriteAt) - _keptUpAt;
        if (waited < ensemble.SyncTime)
            return null;
        if (!ensemble.DiskHasFreeSpace)
            return "this server's disk is full, and the other servers go on writing";

        // Shared storage stalls for all servers together. Clients that left then could connect nowhere.
        return ensemble.Awake - _commitsStalledAt < ensemble.SyncTime
            ? null
            : $"this server's disk has synced no transaction for {waited} ms";
    }
}
