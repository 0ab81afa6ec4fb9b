using Quoll.Client;
using Quoll.Recipes.Queueing;

namespace Quoll.Recipes.Partitioning;

/// <summary>
/// The loop of a group's <c>RunAsync</c>: one task for each lease of a member. A member gets no second lease for a
/// partition before it has given the first back, even in a new session. So no partition has two tasks at once.
/// </summary>
internal sealed class PartitionLoop(
    ZooKeeperClient client, PartitionPaths paths, Func<PartitionLease, CancellationToken, Task> work)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    /// <summary>Work that goes on for this long after its token has fired is logged.</summary>
    private static readonly TimeSpan TimeToEnd = TimeSpan.FromSeconds(10);

    private readonly FailureLog _log = new(client, paths.Path);
    private readonly TimeProvider _clock = client.Options.TimeProvider;

    public async Task RunAsync(string id, CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                var member = new PartitionMember(client, paths, id, _log.Refused);
                await using var _ = member.ConfigureAwait(false);
                await OwnAllAsync(member, stop).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (FailureLog.IsTemporary(e))
            {
                await _log.PauseAfterAsync(e, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task OwnAllAsync(PartitionMember member, CancellationToken stop)
    {
        var latest = new Dictionary<int, (PartitionLease Lease, Task Owning)>();
        try
        {
            await foreach (var lease in member.TakeAsync(stop).ConfigureAwait(false))
                latest[lease.Partition] = (lease, OwnAsync(lease, stop));
        }
        finally
        {
            // The member leaves only afterwards, so no other member gets a partition whose work still runs.
            await EndAsync(latest.Values).ConfigureAwait(false);
        }

        // Nothing else ends the stream without an exception.
        ObjectDisposedException.ThrowIf(true, client);
    }

    private static Task EndAsync(IReadOnlyCollection<(PartitionLease Lease, Task Owning)> all)
    {
        foreach (var (lease, _) in all)
            lease.Revoke();
        return Task.WhenAll(all.Select(owned => owned.Owning));
    }

    private async Task OwnAsync(PartitionLease lease, CancellationToken stop)
    {
        lease.BelongsToLoop = true;

        // A promise continues on the thread pool, so a function that blocks does not block this loop.
        var start = client.NewPromise<bool>();
        var working = RepeatAsync(lease, start.Task, stop);
        start.SetResult(true);

        await working.WaitAsync(lease.Revoked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await working.WaitAsync(TimeToEnd, _clock, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!working.IsCompleted)
            _log.TokenIgnored(lease.Partition, paths.Path, TimeToEnd.TotalSeconds);
        await working.ConfigureAwait(false);
        lease.GiveBack();
    }

    private async Task RepeatAsync(PartitionLease lease, Task start, CancellationToken stop)
    {
        await start.ConfigureAwait(false);
        var (revoked, failures) = (lease.Revoked, 0);
        while (!revoked.IsCancellationRequested && !lease.IsLost)
        {
            var began = _clock.GetTimestamp();
            var error = await TryWorkAsync(lease, stop).ConfigureAwait(false);

            // Work that ran well for a long time begins with the shortest pause again.
            if (error is null || _clock.GetElapsedTime(began) > MaxPause)
                failures = 0;
            var pause = FailureLog.PauseAfter(error is null ? 1 : ++failures, MaxPause);
            if (error is not null)
                _log.PartitionFailed(error, lease.Partition, paths.Path, pause.TotalSeconds);
            await Background.PauseAsync(pause, _clock, revoked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the function's exception; null if it returned, or ended because of its token or the stop.
    private async Task<Exception?> TryWorkAsync(PartitionLease lease, CancellationToken stop)
    {
        try
        {
            await work(lease, lease.Revoked).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException) when (lease.Revoked.IsCancellationRequested || stop.IsCancellationRequested)
        {
            return null;
        }
#pragma warning disable CA1031 // Any exception of the program's function is a failure of this partition alone.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return e;
        }
    }
}
