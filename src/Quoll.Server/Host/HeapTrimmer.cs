namespace Quoll.Server.Host;

/// <summary>
/// Returns memory to the operating system after a burst. The garbage collector runs only when the server allocates much, so an idle server
/// would keep the memory of deleted data.
/// </summary>
internal sealed class HeapTrimmer
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Excess memory that is not worth a collection, in bytes.</summary>
    private const long Slack = 64 * 1024 * 1024;

    /// <summary>Above this number of requests in an interval, a collection would delay clients, and the collector runs by itself.</summary>
    private const long Busy = 20_000;

    private long _received;
    private long _committedAfter;

    /// <summary>Collects garbage if the server is idle and this would free much memory.</summary>
    /// <param name="server">Requests received since the start, and bytes of memory that the tree takes.</param>
    public void Look((long Received, long TreeMemory) server)
    {
        var isQuiet = server.Received - _received < Busy;
        _received = server.Received;
        if (!isQuiet || !IsWorthIt(CommittedBytes, server.TreeMemory, _committedAfter))
            return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        _committedAfter = CommittedBytes;
    }

    /// <summary>True if the process holds much more memory than the tree, and more than the last collection left.</summary>
    internal static bool IsWorthIt(long committed, long treeMemory, long committedAfter) =>
        committed > treeMemory + (treeMemory / 2) + Slack && committed > committedAfter + (committedAfter / 4) + (Slack / 4);

    // GetGCMemoryInfo reports the state at the last collection.
    private static long CommittedBytes => Math.Max(GC.GetGCMemoryInfo().TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false));
}
