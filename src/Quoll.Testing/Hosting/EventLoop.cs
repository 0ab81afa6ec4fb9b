namespace Quoll.Testing.Hosting;

/// <summary>Runs all actions of an ensemble, one after the other. A thread that adds an action runs it, and everything that it causes,
/// before it continues. Without delays, all effects of a request have happened when the client's write returns.</summary>
internal sealed class EventLoop : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Queue<Action> _ready = new();
    private readonly PriorityQueue<Action, (long Due, long Order)> _later = new();
    private readonly List<(Func<bool> Condition, TaskCompletionSource Met)> _waiting = [];
    private readonly TimeProvider _time;
    private readonly ITimer _wake;
    private readonly long _start;
    private readonly long _tick;
    private readonly long _maxStep;
    private long _skipped;
    private long _nextTick;
    private long _wakeAt = long.MaxValue;
    private long _order;
    private bool _running;
    private bool _ended;

    /// <param name="time">The clock.</param>
    /// <param name="tick">The interval at which the loop calls <see cref="OnTick"/>.</param>
    /// <param name="maxStep">
    /// The longest step of the clock. Time beyond it does not count: the process was suspended.
    /// </param>
    public EventLoop(TimeProvider time, TimeSpan tick, TimeSpan maxStep)
    {
        _time = time;
        _start = time.GetTimestamp();
        _tick = _nextTick = tick.Ticks;
        _maxStep = maxStep.Ticks;
        _wake = time.CreateTimer(_ => OnWake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called at each tick, on the loop.</summary>
    public Action OnTick { get; set; } = () => { };

    /// <summary>Called with the exception of a failed action. The loop then runs no further ones.</summary>
    public Action<Exception> OnFailure { get; set; } = _ => { };

    /// <summary>The time since the loop's creation in units of 100 ns, without times in which the process was suspended.</summary>
    public long Now { get; private set; }

    /// <summary>Milliseconds since 1970.</summary>
    public long WallClock => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>From outside the loop: runs an action, and everything that it causes at once, before this returns.</summary>
    public void Do(Action what)
    {
        lock (_gate)
        {
            if (_ended)
                return;
            _ready.Enqueue(what);
            Run();
        }
    }

    /// <summary>From outside the loop: evaluates a function between two actions.</summary>
    public T Ask<T>(Func<T> question)
    {
        lock (_gate)
            return question();
    }

    /// <summary>From inside the loop: runs an action after all those that are due already.</summary>
    public void Soon(Action what) => _ready.Enqueue(what);

    /// <summary>From inside the loop: runs an action at a given time.</summary>
    public void At(long due, Action what) => _later.Enqueue(what, (due, _order++));

    /// <summary>From outside the loop: completes when a condition holds. The loop checks it after each run.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the loop has ended.</exception>
    public async Task WaitAsync(Func<bool> condition, CancellationToken cancellation)
    {
        var met = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (condition())
                return;
            if (_ended)
                throw new OperationCanceledException("the ensemble was disposed");
            _waiting.Add((condition, met));
        }

        using var registration = cancellation.UnsafeRegister(_ => met.TrySetCanceled(cancellation), null);
        try
        {
            await met.Task.ConfigureAwait(false);
        }
        finally
        {
            StopWaiting();
        }

        void StopWaiting()
        {
            lock (_gate)
                _waiting.RemoveAll(each => each.Met == met);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _ended = true;
            _ready.Clear();
            _later.Clear();
            foreach (var (_, met) in _waiting)
                met.TrySetCanceled();
        }

        _wake.Dispose();
    }

    private void OnWake()
    {
        lock (_gate)
        {
            if (_ended)
                return;
            _wakeAt = long.MaxValue;
            Run();
        }
    }

    private void Run()
    {
        // An action may call Do, for example through the program's log. The outer call then runs the new action.
        if (_running)
            return;
        _running = true;
        try
        {
            CatchUp();
            DoReady();
            NotifyWaiters();
        }
#pragma warning disable CA1031 // After any failure in the middle of a step, servers must not send anything.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _ended = true;
            OnFailure(e);
            foreach (var (_, met) in _waiting)
                met.TrySetException(e);
        }
        finally
        {
            _running = false;
        }

        SetWake();
    }

    // Moves from one due action to the next, so that servers receive each other's messages in between.
    private void CatchUp()
    {
        var target = _time.GetElapsedTime(_start).Ticks - _skipped;
        if (target - Now > _maxStep)
        {
            _skipped += target - Now - _maxStep;
            target = Now + _maxStep;
        }

        while (NextDue <= target)
        {
            Now = Math.Max(Now, NextDue);
            while (_later.TryPeek(out _, out var at) && at.Due <= Now)
            {
                _ready.Enqueue(_later.Dequeue());
                DoReady();
            }

            if (_nextTick > Now)
                continue;
            _nextTick = Now + _tick;
            OnTick();
            DoReady();
        }

        Now = Math.Max(Now, target);
    }

    private long NextDue => _later.TryPeek(out _, out var at) ? Math.Min(at.Due, _nextTick) : _nextTick;

    private void DoReady()
    {
        while (_ready.TryDequeue(out var next))
            next();
    }

    private void NotifyWaiters()
    {
        foreach (var (condition, met) in _waiting)
        {
            if (condition())
                met.TrySetResult();
        }
    }

    // The system's timers round down to whole milliseconds, and would fire too early again and again.
    private TimeSpan Rounded(long wait) => _time == TimeProvider.System
        ? TimeSpan.FromMilliseconds((wait + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond)
        : TimeSpan.FromTicks(wait);

    private void SetWake()
    {
        if (_ended || NextDue == _wakeAt)
            return;
        _wakeAt = NextDue;
        _wake.Change(Rounded(Math.Max(0, _wakeAt - Now)), Timeout.InfiniteTimeSpan);
    }
}
