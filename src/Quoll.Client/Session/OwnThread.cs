namespace Quoll.Client.Session;

/// <summary>
/// Starts threads for work that must not wait for the program's thread pool. A start waits until the new thread has
/// run, which takes most of a second on an overloaded machine. So one thread makes all starts, and neither the
/// <see cref="ClockThread"/> nor a client's lock waits for one. That thread stays while the clock runs.
/// </summary>
internal static class OwnThread
{
    private static readonly ThreadGroup Starter = new("Quoll starter", limit: 1, () => ClockThread.Instance.IsRunning)
    {
        Schedule = grow => grow(),
    };

    /// <summary>Starts the starting thread, so that the clock does not have to.</summary>
    public static void Prepare() => Starter.KeepOne();

    /// <summary>Runs an action that starts a thread.</summary>
    public static void Post(Action start) => Starter.Run(start);

    /// <summary>The same, ahead of the actions that wait.</summary>
    public static void PostFirst(Action start) => Starter.Run(start, isUrgent: true);

    /// <summary>
    /// Runs the work on a new thread, or on the pool if the system refuses one. A connection waits for it.
    /// </summary>
    public static void Start(string name, Action work) => PostFirst(() =>
    {
        if (!TryStart(name, work))
            ThreadPool.UnsafeQueueUserWorkItem(static late => late(), work, preferLocal: false);
    });

    /// <summary>Blocks until the thread runs, without the caller's context. False if the system refuses one.</summary>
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
}
