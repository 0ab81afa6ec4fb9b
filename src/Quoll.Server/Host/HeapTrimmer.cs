using Quoll.Core;
using Quoll.Protocol;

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

    private (long Requests, Zxid Last) _work;
    private long _committedAfter;

    /// <summary>True if only pings arrived since the last call, and no other server's client made a change.</summary>
    public bool WasIdle(Introspection server)
    {
        var before = _work;
        _work = (server.Received - server.Requests.CountOf(OpCode.Ping), server.LastProcessed);
        return _work == before;
    }

    /// <summary>Collects garbage if this would free much memory. The collection stops all threads.</summary>
    public void Trim(long treeMemory)
    {
        if (!IsWorthIt(CommittedBytes, treeMemory, _committedAfter))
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
