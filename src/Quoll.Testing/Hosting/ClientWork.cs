using System.Diagnostics;
using System.IO.Pipelines;

namespace Quoll.Testing.Hosting;

/// <summary>
/// The work items of all clients that share a clock. They run on the thread pool, or on a thread that waits for them.
/// </summary>
/// <remarks>
/// If a task completes while a caller begins to await it, the caller continues without a work item, and this class
/// cannot track it. So no item starts while a caller can be on its way to an <c>await</c>: a thread that runs or
/// schedules an item holds the queue, until its own item ends, it waits for the work, or it is idle. Each hold has a
/// time limit, too.
/// </remarks>
internal sealed class ClientWork(TestClock clock) : PipeScheduler, IThreadPoolWorkItem
{
    /// <summary>Ends a wait for work that itself waits for the clock. Other work takes far less.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>For items and the clock's timers. Their holds end by themselves, unless a caller blocks.</summary>
    private static readonly Patience Inside = new(TimeSpan.FromMilliseconds(20), IdleLooks: 5, MaxLooks: 100);

    /// <summary>For other threads, which may have turned to other work long since.</summary>
    private static readonly Patience Outside = new(TimeSpan.FromMilliseconds(1), IdleLooks: 1, MaxLooks: 25);

    [ThreadStatic]
    private static Item? _current;

    private readonly object _gate = new();
    private readonly HashSet<Item> _open = [];
    private readonly Queue<Item> _queue = new();
    private readonly List<Hold> _holds = [];

    private bool CanRunOne => _holds.Count == 0 && _queue.Count > 0;

    /// <summary>
    /// Returns when clients have read what has arrived and finished their work, or when the time limit has passed.
    /// Otherwise, a client could time out although its answer has arrived.
    /// </summary>
    public void Settle()
    {
        var began = Stopwatch.GetTimestamp();
        while (WaitForItem(began) is { } item)
            item.Run();
    }

    /// <summary>Resumes a client that can read now, or one of its callers.</summary>
    public override void Schedule(Action<object?> action, object? state)
    {
        var item = new Item(this, () => action(state));
        lock (_gate)
        {
            _open.Add(item);
            _queue.Enqueue(item);
            var running = RunningHere().FirstOrDefault(_open.Contains);
            HoldFor(running, running is not null || clock.IsFiringHere ? Inside : Outside);

            // A thread of the pool usually takes this itself as soon as it is free, and so ends its hold.
            if (running is null)
                System.Threading.ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        Item? item;
        lock (_gate)
        {
            Release(hold => hold.Thread == Thread.CurrentThread);
            item = CanRunOne ? Take() : null;
        }

        item?.Run();
    }

    // A caller that continues inside an item may move the clock.
    private static IEnumerable<Item> RunningHere()
    {
        for (var item = _current; item is not null; item = item.Outer)
            yield return item;
    }

    // Returns null when the wait is over.
    private Item? WaitForItem(long began)
    {
        lock (_gate)
        {
            Release(hold => hold.Thread == Thread.CurrentThread);
            while (!_open.IsSubsetOf(RunningHere()))
            {
                if (CanRunOne)
                    return Take();
                var left = MaxWait - Stopwatch.GetElapsedTime(began);
                if (left <= TimeSpan.Zero || !Monitor.Wait(_gate, left))
                    _open.Clear();
            }

            return null;
        }
    }

    private Item Take()
    {
        var item = _queue.Dequeue();
        HoldFor(item, Inside);
        return item;
    }

    private void HoldFor(Item? running, Patience patience)
    {
        if (_holds.Exists(hold => hold.Running == running && hold.Thread == Thread.CurrentThread))
            return;
        var hold = new Hold(running, Thread.CurrentThread);
        _holds.Add(hold);
        _ = ReleaseLaterAsync(hold, patience);
    }

    // On a busy machine, a thread that has not reached its await may only be slow. Only an idle one needs its answer.
    private async Task ReleaseLaterAsync(Hold hold, Patience patience)
    {
        for (var (looks, idle) = (0, 0); looks < patience.MaxLooks && idle < patience.IdleLooks; looks++)
        {
            await Task.Delay(patience.BetweenLooks).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            idle = hold.IsIdle ? idle + 1 : 0;
            lock (_gate)
            {
                if (!_holds.Contains(hold))
                    return;
            }
        }

        lock (_gate)
            Release(each => each == hold);
    }

    private void OnDone(Item item)
    {
        lock (_gate)
        {
            _open.Remove(item);
            Release(hold => hold.Running == item);
        }
    }

    private void Release(Predicate<Hold> which)
    {
        if (_holds.RemoveAll(which) > 0 && CanRunOne)
            System.Threading.ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        Monitor.PulseAll(_gate);
    }

    private sealed record Patience(TimeSpan BetweenLooks, int IdleLooks, int MaxLooks);

    private sealed class Hold(Item? running, Thread thread)
    {
        public Item? Running => running;

        public Thread Thread => thread;

        /// <summary>True if the thread is blocked, or is free to ask this itself.</summary>
        public bool IsIdle =>
            thread == Thread.CurrentThread || thread.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin);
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
