namespace Quoll.Core;

/// <summary>Divides a server's memory among the parts that clients can make grow. All numbers are bytes.</summary>
internal sealed record MemoryLimits
{
    private const long Megabyte = 1024 * 1024;

    /// <summary>For the buffers of the log, of sockets and of the runtime.</summary>
    private const long Fixed = 32 * Megabyte;

    /// <summary>The part of the heap that the <see cref="MemoryAccount"/> divides.</summary>
    public long Usable { get; init; } = long.MaxValue / 4;

    /// <summary>The memory beside the heap, which only connections use.</summary>
    public long Outside { get; init; }

    /// <summary>All memory of the process except the program itself. Only idle connections may fill it.</summary>
    public long Process { get; init; }

    /// <summary>If not 0, one answer may be as large as this, even if <see cref="Replies"/> is less.</summary>
    public long LargestAnswer { get; init; }

    /// <summary>The largest <see cref="Tree.DataTree.Size"/> up to which the leader lets the tree grow.</summary>
    public long TreeSize { get; init; } = long.MaxValue;

    /// <summary>
    /// The memory for a tree that has outgrown <see cref="TreeSize"/> elsewhere, for example under Apache's server. It
    /// depends on the heap alone, so restarts cannot raise it. 0 if the operator has set the limit.
    /// </summary>
    public long OversizedTree { get; init; }

    /// <summary>The tree may take this much together with the watches.</summary>
    public long Tables { get; init; } = long.MaxValue;

    /// <summary>All replies and events that wait for their clients.</summary>
    public long Replies { get; init; } = 1024 * Megabyte;

    /// <summary>The committed transactions that wait for all of a server's learners together.</summary>
    public long Learners { get; init; } = 1024 * Megabyte;

    /// <summary>The events that clients can get after a reconnect.</summary>
    public long RecentChanges { get; init; } = 4 * Megabyte;

    /// <summary>The lasting parts leave at least this much for replies, learners and requests.</summary>
    public long LeastFree => Usable / 8;

    /// <summary>Changes under way. The server has several copies of each.</summary>
    public long Requests => Math.Min(Replies / 8, 64 * Megabyte);

    /// <summary>Requests that have left their sockets, and that the peer has not taken.</summary>
    public long Received => Math.Min(Replies / 4, 256 * Megabyte);

    /// <summary>The znodes that wait for a snapshot. A raised limit of the tree adds no memory for them.</summary>
    public long SnapshotCopies => Math.Min(TreeSize, Usable / 2) / 8;

    /// <summary>A list of children is less than half of the tree's size, so that even a full queue fits.</summary>
    /// <param name="heap">The memory that the heap may take.</param>
    /// <param name="treeSize">The operator's limit for the tree; 0 if there is none.</param>
    public static MemoryLimits Of(long heap, long treeSize = 0)
    {
        var usable = Math.Max(heap - Fixed, heap / 3);
        return new MemoryLimits
        {
            Usable = usable,
            TreeSize = treeSize > 0 ? treeSize : usable / 2,
            OversizedTree = treeSize > 0 ? 0 : Math.Min(usable, heap / 100 * 85),
            Tables = Math.Clamp(treeSize, usable / 2, long.MaxValue / 2) / 2 * 3,
            Replies = Math.Min(usable / 4, 1024 * Megabyte),
            Learners = Math.Min(usable / 4, 1024 * Megabyte),
            RecentChanges = Math.Min(usable / 64, 4 * Megabyte),
        };
    }

    /// <summary>The heap for which <see cref="Of"/> allows a tree of this size.</summary>
    public static long HeapFor(long treeSize) => Math.Min((2 * treeSize) + Fixed, 6 * treeSize);

    /// <summary>
    /// The heap that a part gets whatever the others use. For example, a flood of connections must leave room for the
    /// watches of a lock, and for an operator's <c>dump</c>.
    /// </summary>
    public long GuaranteeOf(MemoryPart part) => part switch
    {
        MemoryPart.Watches => Usable / 32,
        MemoryPart.Sessions => Usable / 128,
        MemoryPart.Connections or MemoryPart.Admin => Usable / 64,
        _ => throw new ArgumentOutOfRangeException(nameof(part)),
    };
}
