using Microsoft.Extensions.Logging;
using Quoll.Core;

namespace Quoll.Server.Host;

/// <summary>
/// Keeps the heap below <c>memory.high</c> while the tree fits. The kernel only slows a process down at that limit, so
/// a larger tree must not end the server. Neither must the leader's tree, whose size a joining server does not know.
/// </summary>
/// <param name="memory">The limits of the process.</param>
/// <param name="logger">The server's log.</param>
/// <param name="trySet">Sets the garbage collector's limit, as <see cref="TrySet"/> does.</param>
internal sealed class SoftHeapLimit(ProcessMemory memory, ILogger logger, Func<long, bool> trySet)
{
    private readonly long _fittingTree = MemoryLimits.Of(memory.Heap).TreeSize;
    private long _limit;
    private bool _isOutgrown;

    /// <summary>Returns false if the heap is larger at the moment.</summary>
    public static bool TrySet(long bytes)
    {
        try
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)bytes);
            GC.RefreshMemoryLimit();
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Called in each step, because a tree can grow by hundreds of megabytes in a second.</summary>
    public void Look(bool serves, long treeSize)
    {
        if (memory.Heap == memory.MaxHeap)
            return;
        if (treeSize > _fittingTree && !_isOutgrown)
            logger.TreeOutgrowsMemoryHigh(_fittingTree >> 20);
        _isOutgrown = treeSize > (_isOutgrown ? _fittingTree / 10 * 9 : _fittingTree);
        var wanted = serves && !_isOutgrown ? memory.Heap : memory.MaxHeap;
        if (wanted == _limit)
            return;
        _limit = wanted;
        if (trySet(wanted))
            return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (!trySet(wanted))
            logger.HeapLimitNotSet(wanted >> 20);
    }
}
