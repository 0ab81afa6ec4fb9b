using System.Diagnostics;
using Quoll.Recipes;

namespace Quoll.Extensions;

/// <summary>
/// Lets a new leader wait until a provider has applied the changes that it missed while it had no connection. The
/// provider has its own client, which may connect seconds after the leader's. Ordinary changes delay no leader.
/// </summary>
/// <param name="cache">The cache that the provider follows.</param>
internal sealed class MissedSettings(TreeCache cache)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private volatile TaskCompletionSource? _endOfDebounce;
    private volatile int _applied;

    /// <summary>The cache's <see cref="TreeCache.Recoveries"/> when a leader last gave up waiting.</summary>
    private volatile int _gaveUpAt = -1;

    public TreeCache Cache => cache;

    private bool AreAwaited => (cache.IsCatchingUp || cache.LateUpdates != _applied) && cache.Recoveries != _gaveUpAt;

    /// <summary>Applies the cache's current content.</summary>
    public T Apply<T>(Func<TreeSnapshot, T> apply)
    {
        // The count is read first, so it covers no update that the snapshot lacks.
        var updates = cache.LateUpdates;
        var result = apply(cache.Snapshot);
        _applied = updates;
        return result;
    }

    /// <summary>Waits for further changes, unless a leader is waiting.</summary>
    public async Task DebounceAsync(TimeSpan time, TimeProvider clock, CancellationToken stop)
    {
        var end = _endOfDebounce = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await end.Task.WaitAsync(time, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Returns false if the limit has passed. Later calls then do not wait until the cache has been fresh again, so a
    /// provider that cannot connect delays only one term.
    /// </summary>
    /// <remarks>The limit uses the real clock, because a test's stopped clock must not stop a leader.</remarks>
    public async Task<bool> TryAwaitAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (AreAwaited)
        {
            if (Stopwatch.GetElapsedTime(began) >= limit)
            {
                _gaveUpAt = cache.Recoveries;
                return false;
            }

            _endOfDebounce?.TrySetResult();
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }

        return true;
    }
}
