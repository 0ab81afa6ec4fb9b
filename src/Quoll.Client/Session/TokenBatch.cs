using System.Diagnostics;

namespace Quoll.Client.Session;

/// <summary>
/// Tokens that fire together, such as those of all holds of a session. .NET runs a token's callbacks either on the
/// thread that cancels it, or on the pool. So a thread of the batch cancels the tokens one by one, and waiting callers
/// add further threads, because a callback may block.
/// </summary>
internal sealed class TokenBatch
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AddThreadEvery = TimeSpan.FromMilliseconds(2);
    private static readonly ThreadQuota Threads = new("Quoll callbacks", limit: 64);

    [ThreadStatic]
    private static bool _isCallbackThread;

    private readonly Callbacks _callbacks;
    private readonly CancellationTokenSource[] _sources;
    private readonly TaskCompletionSource _finished = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private long _lastProgress = Stopwatch.GetTimestamp();
    private volatile bool _areCancelled;
    private int _taken;
    private int _done;

    /// <summary>With <see cref="CallbackPlace.OwnThreads"/>, no token fires before <see cref="Cancel"/>.</summary>
    public TokenBatch(Callbacks callbacks, CancellationTokenSource[] sources)
    {
        (_callbacks, _sources) = (callbacks, sources);
        if (callbacks.Place == CallbackPlace.OwnThreads)
            return;
        FireRestAtOnce();
        _areCancelled = true;
    }

    /// <summary>True on a thread that runs the callbacks of a batch.</summary>
    public static bool IsCallbackThread => _isCallbackThread;

    /// <summary>Completes after the last callback.</summary>
    public Task Finished => _finished.Task;

    /// <summary>
    /// True if callbacks block, so that the pool must take the rest. In a pool with a backlog they might never run, so
    /// the batch then continues as long as it makes progress.
    /// </summary>
    private bool IsOverdue => MaxDelay
        < Stopwatch.GetElapsedTime(ThreadPool.PendingWorkItemCount == 0 ? _start : Volatile.Read(ref _lastProgress));

    /// <summary>Returns when all tokens are cancelled. Their callbacks may still run. Any thread may call it.</summary>
    public void Cancel()
    {
        while (!_areCancelled)
        {
            if (IsOverdue)
                FireRestAtOnce();
            else if (Volatile.Read(ref _taken) < _sources.Length)
                Threads.TryStart(Run);
            if (SpinWait.SpinUntil(AreCancelled, AddThreadEvery))
                _areCancelled = true;
        }
    }

    private bool AreCancelled() => Array.TrueForAll(_sources, static source => source.IsCancellationRequested);

    private CancellationTokenSource? TryTake() => _sources.ElementAtOrDefault(Interlocked.Increment(ref _taken) - 1);

    private void Run()
    {
        _isCallbackThread = true;
        while (TryTake() is { } source)
        {
            Volatile.Write(ref _lastProgress, Stopwatch.GetTimestamp());
            _callbacks.FireHere(source);
            OnDone();
        }
    }

    private void FireRestAtOnce()
    {
        while (TryTake() is { } source)
            _ = FireAsync(source);
    }

    private async Task FireAsync(CancellationTokenSource source)
    {
        await _callbacks.FireAsync(source).ConfigureAwait(false);
        OnDone();
    }

    private void OnDone()
    {
        if (Interlocked.Increment(ref _done) == _sources.Length)
            _finished.SetResult();
    }
}
