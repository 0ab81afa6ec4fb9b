using System.IO.Pipelines;

namespace Quoll.Testing.Hosting;

/// <summary>The work items of the ensemble's clients, which run on the thread pool. This class knows whether any are unfinished. A thread
/// that waits for them runs those that the pool has not started.</summary>
/// <remarks>
/// If a task completes while a caller begins to await it, the caller continues without a work item, and this class
/// cannot track it. With a clock that is moved by hand, no item therefore starts while a caller can be on its way to an
/// <c>await</c>. A running item holds the queue until it ends, a timer of the clock until a thread waits for the work,
/// and any other scheduler for a moment. Each hold has a time limit, so that callers that block their thread also get
/// their answers.
/// </remarks>
/// <param name="loop">The ensemble's loop, which checks its conditions again when an item ends.</param>
/// <param name="clock">The clock that is moved by hand; null if there is none.</param>
internal sealed class ClientWork(EventLoop loop, TestClock? clock) : PipeScheduler, IThreadPoolWorkItem
{
    private const int MaxLooks = 100;
    private const int MaxBlockedLooks = 5;
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(20);
    private static readonly object Elsewhere = new();

    [ThreadStatic]
    private static Item? _current;

    private readonly Lock _gate = new();
    private readonly HashSet<Item> _open = [];
    private readonly Queue<Item> _queue = new();
    private readonly List<Hold> _holds = [];

    /// <summary>True if an item waits only for a thread.</summary>
    public bool CanRunOne
    {
        get
        {
            lock (_gate)
                return _holds.Count == 0 && _queue.Count > 0;
        }
    }

    /// <summary>Returns a check whether all items are done, except those that the current thread is running: a caller that continues inside
    /// an item may move the clock. Call this for each wait, on the thread that waits.</summary>
    public Func<bool> NothingElseIsOpen()
    {
        var own = new HashSet<Item>();
        for (var item = _current; item is not null; item = item.Outer)
            own.Add(item);
        return () =>
        {
            lock (_gate)
                return _open.IsSubsetOf(own);
        };
    }

    /// <summary>Runs one waiting item. Returns false if there is none, or if the queue is held.</summary>
    public bool TryRunOne()
    {
        Item item;
        lock (_gate)
        {
            if (!CanRunOne)
                return false;
            item = _queue.Dequeue();
            HoldFor(item);
        }

        item.Run();
        return true;
    }

    /// <summary>Ends the holds that the current thread has caused. It calls this before it waits.</summary>
    public void ReleaseHeld() => Release(hold => hold.Thread == Thread.CurrentThread);

    /// <summary>Stops tracking all unfinished items.</summary>
    public void GiveUp()
    {
        lock (_gate)
            _open.Clear();
    }

    public void Schedule(IThreadPoolWorkItem item) => Schedule(item.Execute);

    /// <summary>Resumes a client that can read now.</summary>
    public override void Schedule(Action<object?> action, object? state) => Schedule(() => action(state));

    void IThreadPoolWorkItem.Execute() => TryRunOne();

    private void Schedule(Action what)
    {
        var item = new Item(this, what);
        lock (_gate)
        {
            _open.Add(item);
            _queue.Enqueue(item);
            HoldFor(_current ?? (clock is { IsFiringHere: true } ? clock : Elsewhere));
        }

        OfferToPool();
    }

    private void HoldFor(object cause)
    {
        if (clock is null || _holds.Exists(hold => hold.Cause == cause && hold.Thread == Thread.CurrentThread))
            return;
        var hold = new Hold(cause, Thread.CurrentThread);
        _holds.Add(hold);
        _ = ReleaseLaterAsync(hold);
    }

    // On a busy machine, a thread that has not reached its await may only be slow. Only a blocked one needs its answer.
    private async Task ReleaseLaterAsync(Hold hold)
    {
        var (pause, looks) = hold.Cause == Elsewhere ? (Moment, 1) : (BetweenLooks, MaxLooks);
        for (var blocked = 0; looks > 0 && blocked < MaxBlockedLooks && IsInForce(hold); looks--)
        {
            // The caller has the gate, which Release must not have.
            await Task.Delay(pause).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            blocked = hold.Thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin) ? blocked + 1 : 0;
        }

        Release(each => each == hold);
    }

    private bool IsInForce(Hold hold)
    {
        lock (_gate)
            return _holds.Contains(hold);
    }

    private void Release(Predicate<Hold> which)
    {
        lock (_gate)
        {
            if (_holds.RemoveAll(which) == 0)
                return;
        }

        OfferToPool();
        WakeWaiters();
    }

    private void OnDone(Item item)
    {
        lock (_gate)
            _open.Remove(item);

        Release(hold => hold.Cause == item);
        WakeWaiters();
    }

    private void OfferToPool()
    {
        if (CanRunOne)
            System.Threading.ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void WakeWaiters() => loop.Do(() => { });

    private sealed class Hold(object cause, Thread thread)
    {
        /// <summary>A running item, the clock, or <see cref="Elsewhere"/>.</summary>
        public object Cause => cause;

        public Thread Thread => thread;
    }

    private sealed class Item(ClientWork work, Action what)
    {
        /// <summary>The item inside which this one runs.</summary>
        public Item? Outer { get; private set; }

        public void Run()
        {
            Outer = _current;
            _current = this;
            try
            {
                what();
            }
            finally
            {
                _current = Outer;
                work.OnDone(this);
            }
        }
    }
}
