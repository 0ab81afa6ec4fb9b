namespace Quoll.Client.Session;

/// <summary>
/// A limited number of threads, for work that may hang in the program's code. Work waits for a thread that has finished
/// or for a new one, whichever comes first. If the system refuses a thread, the next work asks again.
/// </summary>
/// <param name="name">The name of the threads.</param>
/// <param name="limit">The most threads.</param>
/// <param name="keepsOne">True while one idle thread must stay, so that the next work needs no new one.</param>
internal sealed class ThreadGroup(string name, int limit, Func<bool> keepsOne)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private readonly LinkedList<Action> _work = [];
    private int _threads;

    /// <summary>The threads that wait for work, or are being started.</summary>
    private int _idle;

    private bool _isGrowing;

    /// <summary>Runs an action that starts a thread.</summary>
    public Action<Action> Schedule { get; init; } = OwnThread.Post;

    private bool NeedsThread => _threads == 0 || (_work.Count > _idle && _threads < limit);

    public void Run(Action work, bool isUrgent = false)
    {
        lock (_work)
        {
            _ = isUrgent ? _work.AddFirst(work) : _work.AddLast(work);
            Monitor.Pulse(_work);
        }

        KeepOne();
    }

    /// <summary>Takes back work that has not begun.</summary>
    public void Withdraw(Action work)
    {
        lock (_work)
            _work.Remove(work);
    }

    /// <summary>Asks for a thread if there is none, or if work waits for one.</summary>
    public void KeepOne()
    {
        lock (_work)
        {
            if (_isGrowing || !NeedsThread)
                return;
            _isGrowing = true;
        }

        Schedule(Grow);
    }

    private void Grow()
    {
        lock (_work)
        {
            _isGrowing = false;
            if (!NeedsThread)
                return;
            (_threads, _idle) = (_threads + 1, _idle + 1);
        }

        if (OwnThread.TryStart(name, Serve))
            return;
        lock (_work)
            (_threads, _idle) = (_threads - 1, _idle - 1);
    }

    private void Serve()
    {
        while (TryRunNext())
        {
            lock (_work)
                _idle++;
        }
    }

    // False if this thread must end.
    private bool TryRunNext()
    {
        Action work;
        bool isMoreWaiting;
        lock (_work)
        {
            while (_work.Count == 0 && _idle == 1 && keepsOne())
                Monitor.Wait(_work, LookEvery);
            _idle--;
            if (_work.Count == 0)
            {
                _threads--;
                return false;
            }

            work = _work.First!.Value;
            _work.RemoveFirst();
            isMoreWaiting = _work.Count > 0;
        }

        if (isMoreWaiting)
            KeepOne();
        work();
        return true;
    }
}
