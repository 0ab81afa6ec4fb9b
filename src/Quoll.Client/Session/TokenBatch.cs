namespace Quoll.Client.Session;

/// <summary>
/// Tokens that fire together, such as those of all holds of a session. .NET runs a token's callbacks either on the
/// thread that cancels it, or on the pool. So the process's threads for callbacks cancel the tokens one by one, taking
/// the batches in turn. If a callback blocks, a further thread goes on.
/// </summary>
internal sealed class TokenBatch
{
    private static readonly TimeSpan MinPatience = TimeSpan.FromMilliseconds(500);

    private static readonly ThreadGroup Threads =
        new("Quoll callbacks", limit: 64, () => ClockThread.Instance.IsRunning)
        {
            Schedule = OwnThread.PostFirst,
        };

    [ThreadStatic]
    private static bool _isCallbackThread;

    private readonly Callbacks _callbacks;
    private readonly CancellationTokenSource[] _sources;
    private readonly TaskCompletionSource _finished = new();
    private readonly TimeSpan _patience;
    private ITimer? _deadline;
    private volatile bool _areCancelled;
    private int _taken;
    private int _done;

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
    }

    public bool HasOwnThreads => _callbacks.Place == CallbackPlace.OwnThreads;

    /// <summary>True on a thread that runs the callbacks of a batch.</summary>
    public static bool IsCallbackThread => _isCallbackThread;

    /// <summary>Completes after the last callback.</summary>
    public Task Finished => _finished.Task;

    /// <summary>Lets a thread stand by, so that the first token does not wait for the start of one.</summary>
    public static void Prepare() => Threads.KeepOne();

    /// <summary>Begins to fire the tokens. Callbacks may run within the call, unless it has its own threads.</summary>
    public void Begin()
    {
        if (!HasOwnThreads)
        {
            FireRestAtOnce();
            return;
        }

        _deadline = ClockThread.Instance.CreateTimer(_ => FireRestAtOnce(), null, _patience, Timeout.InfiniteTimeSpan);
        Threads.Run(FireNext);
    }

    /// <summary>Returns when all tokens are cancelled. Their callbacks may still run.</summary>
    public void Wait()
    {
        if (_areCancelled)
            return;

        // The thread that has begun may be in a callback, and that may be this caller.
        if (!HasOwnThreads)
            FireRestAtOnce();
        SpinWait.SpinUntil(AreCancelled);
        _areCancelled = true;
    }

    /// <summary>Cancels the tokens that no thread has taken, and leaves their callbacks to the pool.</summary>
    public void FireRestAtOnce()
    {
        while (TryTake() is { } source)
            _ = FireAsync(source);
        _deadline?.Dispose();
    }

    private bool AreCancelled() => Array.TrueForAll(_sources, static source => source.IsCancellationRequested);

    private CancellationTokenSource? TryTake() => _sources.ElementAtOrDefault(Interlocked.Increment(ref _taken) - 1);

    private void FireNext()
    {
        if (TryTake() is not { } source)
            return;
        if (source == _sources[^1])
            _deadline!.Dispose();
        else
            Threads.Run(FireNext);
        _isCallbackThread = true;
        _callbacks.FireHere(source);
        OnDone();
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
