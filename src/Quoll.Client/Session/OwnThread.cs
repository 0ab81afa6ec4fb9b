namespace Quoll.Client.Session;

/// <summary>Starts threads for work that must not wait for the program's thread pool.</summary>
internal static class OwnThread
{
    /// <summary>Runs the work on a new thread, without the caller's context. False if the system refuses one.</summary>
    public static bool TryStart(string name, Action work)
    {
        try
        {
            new Thread(work.Invoke) { IsBackground = true, Name = name }.UnsafeStart();
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }

    /// <summary>Runs the work on a new thread, or on the pool if the system refuses one.</summary>
    public static void Start(string name, Action work)
    {
        if (!TryStart(name, work))
            ThreadPool.UnsafeQueueUserWorkItem(static late => late(), work, preferLocal: false);
    }
}

/// <summary>A limited number of threads, for work that may hang in the program's code or in a lookup.</summary>
internal sealed class ThreadQuota(string name, int limit)
{
    private int _running;

    /// <summary>Runs the work on a new thread. False if the limit is reached, or the system refuses one.</summary>
    public bool TryStart(Action work)
    {
        if (Interlocked.Increment(ref _running) <= limit && OwnThread.TryStart(name, Run))
            return true;
        Interlocked.Decrement(ref _running);
        return false;

        void Run()
        {
            work();
            Interlocked.Decrement(ref _running);
        }
    }
}
