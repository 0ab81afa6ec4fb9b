using System.Diagnostics;

namespace Quoll.Client.Session;

/// <summary>
/// Tokens that fire together, such as those of all holds of a session. .NET runs a token's callbacks either on the
/// thread that cancels it, or on the pool. So a thread of the batch cancels the tokens one by one, and waiting callers
/// add further threads, because a callback may block.
/// </summary>
internal sealed class TokenBatch
{
    private static readonly TimeSpan MinPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AddThreadEvery = TimeSpan.FromMilliseconds(2);
    private static readonly ThreadQuota Threads = new("Quoll callbacks", limit: 64);

    [ThreadStatic]
    private static bool _isCallbackThread;

    private readonly Callbacks _callbacks;
    private readonly CancellationTokenSource[] _sources;
    private readonly TaskCompletionSource _finished = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly TimeSpan _patience;
    private volatile bool _areCancelled;
    private int _taken;
    private int _done;

    /// <summary>With <see cref="CallbackPlace.OwnThreads"/>, no token fires before <see cref="Cancel"/>.</summary>
    /// <param name="callbacks">Runs the callbacks.</param>
    /// <param name="sources">The tokens, in their order.</param>
    /// <param name="margin">
    /// Another client may have the locks after this time. So before it is over, the batch cancels all remaining tokens,
    /// and leaves their callbacks to the pool.
    /// </param>
    public TokenBatch(Callbacks callbacks, CancellationTokenSource[] sources, TimeSpan margin)
    {
        (_callbacks, _sources) = (callbacks, sources);
        _patience = margin * 0.75 > MinPatience ? margin * 0.75 : MinPatience;
        if (callbacks.Place == CallbackPlace.OwnThreads)
            return;
        FireRestAtOnce();
        _areCancelled = true;
    }

    /// <summary>True on a thread that runs the callbacks of a batch.</summary>
    public static bool IsCallbackThread => _isCallbackThread;

    /// <summary>Completes after the last callback.</summary>
    public Task Finished => _finished.Task;

    /// <summary>Returns when all tokens are cancelled. Their callbacks may still run. Any thread may call it.</summary>
    public void Cancel()
    {
        while (!_areCancelled)
        {
            if (Stopwatch.GetElapsedTime(_start) > _patience)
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
