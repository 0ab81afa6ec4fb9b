using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>
/// Chooses a snapshot for a learner that could also be sent the log. A snapshot costs the learner its kept connections
/// and its log files, which the change feed and backups read. So the log must be large, and much larger than the tree.
/// </summary>
/// <param name="largeLog">See <see cref="PeerOptions.LargeLog"/>.</param>
/// <param name="logAfter">Returns the bytes of the log after a transaction.</param>
/// <param name="snapshotSize">Returns the bytes of a snapshot of the present tree.</param>
internal sealed class SnapshotChoice(long largeLog, Func<Zxid, long> logAfter, Func<long> snapshotSize)
{
    private const int TimesSmaller = 4;

    /// <summary>The newest snapshot when a learner began to wait, and the time until which others may wait.</summary>
    private (Zxid? Newest, Instant Until)? _request;

    /// <param name="plan">The plan that follows from the two histories.</param>
    /// <param name="newest">The newest snapshot that can be sent.</param>
    /// <param name="now">The time.</param>
    /// <param name="initTime">The time (ms) after which a learner that waits connects again.</param>
    public SyncPlan Improve(SyncPlan plan, Zxid? newest, Instant now, int initTime)
    {
        // A learner that must truncate would keep a copy of all its files if a snapshot replaced them.
        var lacking = plan.Kind == SyncKind.Diff ? logAfter(plan.From) : 0;
        var spare = (lacking / TimesSmaller) - snapshotSize();
        if (lacking < largeLog || spare < 0)
            return plan;
        if (newest is { } snapshot && logAfter(snapshot) <= spare)
            return new SyncPlan(SyncKind.Snapshot);

        // If the snapshot fails, for example on a full disk, the learner gets the log at its next attempt.
        if (_request is null || _request.Value.Newest != newest)
            _request = (newest, now + (initTime / 2));
        return now < _request.Value.Until ? new SyncPlan(SyncKind.NewSnapshot) : plan;
    }
}
