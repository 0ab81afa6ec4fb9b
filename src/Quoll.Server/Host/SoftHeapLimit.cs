using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Host;

/// <summary>
/// Keeps the heap below <c>memory.high</c> while the tree fits. The kernel only slows a process down at that limit, so
/// a larger tree must not end the server. Neither must the leader's tree, whose size a joining server does not know.
/// The heap also gives way to OpenSSL: otherwise garbage would fill it, and the kernel would kill the process.
/// </summary>
/// <param name="memory">The limits of the process.</param>
/// <param name="logger">The server's log.</param>
/// <param name="trySet">Sets the garbage collector's limit, as <see cref="TrySet"/> does.</param>
internal sealed class SoftHeapLimit(ProcessMemory memory, ILogger logger, Func<long, bool> trySet)
{
    private readonly long _fittingTree = MemoryLimits.Of(memory.Heap).TreeSize;
    private readonly long _step = memory.MaxHeap / 32;
    private long _limit = memory.MaxHeap;
    private long _besideNative = memory.MaxHeap;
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
    public void Look(bool serves, long treeSize, long native = 0)
    {
        FollowNative(native);
        if (treeSize > _fittingTree && !_isOutgrown && memory.Heap < memory.MaxHeap)
            logger.TreeOutgrowsMemoryHigh(_fittingTree >> 20);
        _isOutgrown = treeSize > (_isOutgrown ? _fittingTree / 10 * 9 : _fittingTree);
        var wanted = Math.Min(serves && !_isOutgrown ? memory.Heap : memory.MaxHeap, _besideNative);
        if (wanted == _limit)
            return;
        _limit = wanted;
        if (trySet(wanted))
            return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (!trySet(wanted))
            logger.HeapLimitNotSet(wanted >> 20);
    }

    // In steps, because each change of the limit suspends all threads.
    private void FollowNative(long native)
    {
        var steps = (memory.HeapBeside(native) - _besideNative + (_step / 4)) / _step;
        if (steps > 0)
            Libc.TrimNativeHeap();
        _besideNative += steps * _step;
    }
}
