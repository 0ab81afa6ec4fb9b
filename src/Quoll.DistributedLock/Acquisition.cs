using Medallion.Threading;
using Quoll.Recipes;

namespace Quoll.Threading;

/// <summary>Acquires a lock with the time limits of DistributedLock.Core, also for callers that cannot await.</summary>
internal sealed class Acquisition(
    string name, Func<CancellationToken, ValueTask<LockHandle>> acquire,
    Func<TimeSpan, CancellationToken, ValueTask<LockHandle?>> tryAcquire)
{
    public ValueTask<IDistributedSynchronizationHandle?> TryAsync(TimeSpan timeout, CancellationToken cancellation) =>
        WaitAsync(Checked(timeout), cancellation);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellation)
    {
        return DemandAsync(Checked(timeout ?? Timeout.InfiniteTimeSpan));

        async ValueTask<IDistributedSynchronizationHandle> DemandAsync(TimeSpan wait) =>
            await WaitAsync(wait, cancellation).ConfigureAwait(false)
            ?? throw new TimeoutException(
                $"Timed out after {timeout} waiting for {name}, which other clients hold. Try again, or use a longer "
                + "timeout.");
    }

    public IDistributedSynchronizationHandle? Try(TimeSpan timeout, CancellationToken cancellation) =>
        TryAsync(timeout, cancellation).AsTask().GetAwaiter().GetResult();

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellation) =>
        AcquireAsync(timeout, cancellation).AsTask().GetAwaiter().GetResult();

    // Other providers throw at once, and not when their task is awaited.
    private static TimeSpan Checked(TimeSpan timeout)
    {
        if (timeout != Timeout.InfiniteTimeSpan)
            ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        return timeout;
    }

    private async ValueTask<IDistributedSynchronizationHandle?> WaitAsync(TimeSpan wait, CancellationToken cancellation)
    {
        var held = wait == Timeout.InfiniteTimeSpan
            ? await acquire(cancellation).ConfigureAwait(false)
            : await tryAcquire(wait, cancellation).ConfigureAwait(false);
        return held is null ? null : new Acquired(held);
    }

    private sealed class Acquired(LockHandle held) : IDistributedSynchronizationHandle
    {
        public CancellationToken HandleLostToken => held.Lost;

        public void Dispose() => held.DisposeAsync().AsTask().GetAwaiter().GetResult();

        public ValueTask DisposeAsync() => held.DisposeAsync();
    }
}
