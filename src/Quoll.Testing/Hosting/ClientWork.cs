using System.Collections.Concurrent;
using System.IO.Pipelines;

namespace Quoll.Testing.Hosting;

/// <summary>The work items of the ensemble's clients, which run on the thread pool. This class knows whether any are unfinished. A thread
/// that waits for them runs those that the pool has not started.</summary>
/// <remarks>
/// If an answer arrives before its caller awaits it, the caller continues without a work item, and this class cannot track it. With a clock
/// that is moved by hand, an item is therefore held back until its scheduler can have reached its <c>await</c>: if another item scheduled
/// it, until that item ends; if a timer of the clock did, until a thread waits for the work; otherwise for a moment. Each hold has a time
/// limit, so that callers that block their thread also get their answers.
/// </remarks>
internal sealed class ClientWork : PipeScheduler, IThreadPoolWorkItem
{
    private const int MaxLooks = 20;
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan LongEnough = TimeSpan.FromMilliseconds(100);

    [ThreadStatic]
    private static Item? _current;

    private readonly EventLoop _loop;
    private readonly TestClock? _clock;
    private readonly HashSet<Item> _open = [];
    private readonly ConcurrentQueue<Item> _queue = new();
    private readonly List<(Item Item, object By)> _held = [];
    private readonly object _elsewhere = new();

    /// <param name="loop">The ensemble's loop, which checks its conditions again when an item ends.</param>
    /// <param name="clock">The clock that is moved by hand; null if there is none.</param>
    public ClientWork(EventLoop loop, TestClock? clock) => (_loop, _clock) = (loop, clock);

    /// <summary>True if an item waits for a thread.</summary>
    public bool HasQueued => !_queue.IsEmpty;

    /// <summary>Returns a check whether all items are done, except those that the current thread is running: a caller that continues inside
    /// an item may move the clock. Call this for each wait, on the thread that waits.</summary>
    public Func<bool> NothingElseIsOpen()
    {
        var own = new HashSet<Item>();
        for (var item = _current; item is not null; item = item.Outer)
            own.Add(item);
        return () =>
        {
            lock (_open)
                return _open.IsSubsetOf(own);
        };
    }

    /// <summary>Runs one waiting item. Returns false if there is none.</summary>
    public bool TryRunOne()
    {
        if (!_queue.TryDequeue(out var item))
            return false;
        item.Run();
        return true;
    }

    /// <summary>Releases the items that are held back because of the current thread, the clock or other threads. The current thread calls
    /// this before it waits.</summary>
    public void ReleaseHeld()
    {
        for (var item = _current; item is not null; item = item.Outer)
            Release(item);
        if (_clock is not null)
            Release(_clock);
        Release(_elsewhere);
    }

    /// <summary>Stops tracking all unfinished items.</summary>
    public void GiveUp()
    {
        lock (_open)
            _open.Clear();
    }

    public void Schedule(IThreadPoolWorkItem item) => Schedule(item.Execute);

    /// <summary>Resumes a client that can read now.</summary>
    public override void Schedule(Action<object?> action, object? state) => Schedule(() => action(state));

    void IThreadPoolWorkItem.Execute() => TryRunOne();

    private void Schedule(Action what)
    {
        var item = new Item(this, what);
        lock (_open)
            _open.Add(item);

        if (_clock is null)
            Begin(item);
        else
            Hold(item, _current ?? (_clock.IsFiringHere ? _clock : _elsewhere));
    }

    private void Hold(Item item, object by)
    {
        lock (_held)
            _held.Add((item, by));

        _ = ReleaseLaterAsync(item, by, Thread.CurrentThread);
    }

    // On a busy machine, a scheduler that has not reached its await may only be slow. Only a blocked one needs its answer.
    private async Task ReleaseLaterAsync(Item item, object by, Thread scheduler)
    {
        for (var looks = 1; ; looks++)
        {
            await Task.Delay(by == _elsewhere ? Moment : LongEnough).ConfigureAwait(false);
            if (!IsHeld(item))
                return;
            if (by == _elsewhere || looks == MaxLooks || scheduler.ThreadState.HasFlag(ThreadState.WaitSleepJoin))
                break;
        }

        Release(by);
    }

    private bool IsHeld(Item item)
    {
        lock (_held)
            return _held.Exists(held => held.Item == item);
    }

    private void Release(object by)
    {
        List<Item> released;
        lock (_held)
        {
            released = [.. _held.Where(held => held.By == by).Select(held => held.Item)];
            _held.RemoveAll(held => held.By == by);
        }

        foreach (var item in released)
            Begin(item);
        if (released.Count > 0)
            _loop.Do(() => { });   // makes waiting threads check for new items
    }

    private void Begin(Item item)
    {
        _queue.Enqueue(item);
        System.Threading.ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void OnDone(Item item)
    {
        lock (_open)
            _open.Remove(item);

        Release(item);
        _loop.Do(() => { });   // makes waiting threads check again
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
