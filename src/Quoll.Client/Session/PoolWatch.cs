namespace Quoll.Client.Session;

/// <summary>A session or an embedded server, which <see cref="PoolWatch"/> keeps alive.</summary>
internal interface IPoolUser
{
    /// <summary>The wanted time between two checks of the pool.</summary>
    TimeSpan LookEvery { get; }

    /// <summary>
    /// The wanted time between two additions of threads. The watch asks while the pool starts no work.
    /// </summary>
    TimeSpan RaiseEvery => LookEvery;

    /// <summary>Called on the watch's thread while the pool starts no work. It must not block.</summary>
    void OnPoolStalled();
}

/// <summary>
/// Keeps sessions alive while the program blocks the thread pool, which the client needs for pings, answers and timers. A separate thread
/// checks whether the pool still starts new work. If not, it raises the pool's minimum number of threads until the pool works again. On its
/// own, the pool adds only one or two threads per second.
/// </summary>
internal static class PoolWatch
{
    private const int CalmLooks = 20;
    private const int MaxAtOnce = 64;
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);
    private static readonly Lock Gate = new();
    private static readonly HashSet<IPoolUser> Hosts = [];
    private static readonly Given Sample = new();
    private static bool _isRunning;

    public static void Add(IPoolUser host)
    {
        lock (Gate)
        {
            Hosts.Add(host);
            if (_isRunning)
                return;
            _isRunning = true;
        }

        new Thread(Run) { IsBackground = true, Name = "Quoll.Client sessions" }.UnsafeStart();
    }

    public static void Remove(IPoolUser host)
    {
        lock (Gate)
            Hosts.Remove(host);
    }

    private static void Run()
    {
        var (usual, raised, calm) = (0, 0, 0);
        var sinceRaise = TimeSpan.Zero;
        while (TryTakeHosts() is { } hosts)
        {
            var pause = Bounded(hosts.Min(host => host.LookEvery));
            Thread.Sleep(pause);
            sinceRaise += pause;
            if (Sample.HasBegun)
            {
                if (raised > 0 && ++calm == CalmLooks)
                    (raised, calm) = (Lower(usual, raised), 0);
                Sample.HasBegun = false;
                ThreadPool.UnsafeQueueUserWorkItem(Sample, preferLocal: false);
                continue;
            }

            foreach (var host in hosts)
                host.OnPoolStalled();
            if (sinceRaise < Bounded(hosts.Min(host => host.RaiseEvery)))
                continue;
            ThreadPool.GetMinThreads(out var least, out _);
            (usual, raised, calm, sinceRaise) = (raised == 0 ? least : usual, Raise(), 0, TimeSpan.Zero);
        }

        if (raised > 0)
            Lower(usual, raised);
    }

    private static TimeSpan Bounded(TimeSpan every) =>
        every < MinInterval ? MinInterval : every > MaxInterval ? MaxInterval : every;

    // Null if no user is left. The next one starts a new thread.
    private static IPoolUser[]? TryTakeHosts()
    {
        lock (Gate)
        {
            _isRunning = Hosts.Count > 0;
            return _isRunning ? [.. Hosts] : null;
        }
    }

    private static int Raise()
    {
        var wanted = ThreadPool.ThreadCount + (int)Math.Clamp(ThreadPool.PendingWorkItemCount, 1, MaxAtOnce);
        ThreadPool.GetMinThreads(out var least, out var forIo);
        if (wanted > least)
            ThreadPool.SetMinThreads(wanted, forIo);
        return Math.Max(wanted, least);
    }

    // Restores the program's own minimum, unless the program has changed it meanwhile.
    private static int Lower(int usual, int raised)
    {
        ThreadPool.GetMinThreads(out var least, out var forIo);
        if (least == raised)
            ThreadPool.SetMinThreads(usual, forIo);
        return 0;
    }

    private sealed class Given : IThreadPoolWorkItem
    {
        private volatile bool _hasBegun = true;

        public bool HasBegun
        {
            get => _hasBegun;
            set => _hasBegun = value;
        }

        public void Execute() => HasBegun = true;
    }
}
