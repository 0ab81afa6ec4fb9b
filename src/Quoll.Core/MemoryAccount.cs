namespace Quoll.Core;

/// <summary>
/// The use and the limit of each part of a server's memory, in bytes. The lasting parts (tree, watches, sessions and
/// connections) share about three quarters. Each kind of traffic gets a fixed fraction of what they leave, so a burst
/// of one kind never lowers the limit of another.
/// </summary>
/// <remarks>
/// The peer reports its parts at the start of each step, and the host reports the others. Each part has one writer at a
/// time, so a reader on another thread at worst sees a use that is slightly out of date.
/// </remarks>
internal sealed class MemoryAccount(MemoryLimits limits)
{
    /// <summary>A connection with its buffers for small requests, and with its socket in the kernel.</summary>
    public const int OfConnection = 12 * 1024;

    /// <summary>A plain connection without buffers. Half of it is the kernel's.</summary>
    public const int OfIdle = 5 * 1024;

    public const int OfSession = 512;

    /// <summary>Connections may exceed their limit by this much, so that operators and probes still get in.</summary>
    public const int ForOperators = 2 * 1024 * 1024;

    /// <summary>A request is also a proposal, and lies in the buffers of the log and of links.</summary>
    public const int CopiesOfRequest = 4;

    /// <summary>Connections take seconds to close, so they leave the tree this much to grow meanwhile.</summary>
    private const long Growth = 16 * 1024 * 1024;

    private readonly long[] _used = new long[(int)MemoryPart.Admin + 1];

    public MemoryLimits Limits { get; set; } = limits;

    /// <summary>The bytes of requests that this server may have in progress, without their copies.</summary>
    public long RequestLimit { get; private set; } = long.MaxValue;

    /// <summary>
    /// The bytes of transactions that may wait for this server's disk, without their copies. This is twice the share of
    /// requests, because a healthy disk is often one batch behind the quorum.
    /// </summary>
    public long UnappliedLimit { get; private set; } = long.MaxValue;

    /// <summary>The part of the connections' excess that comes from accepting them above their limit.</summary>
    public long Overdraft { get; set; }

    /// <summary>The bytes of connections that belong to OpenSSL, and that the garbage collector cannot see.</summary>
    public long Native { get; set; }

    /// <summary>The connections that take only <see cref="OfIdle"/> between their requests.</summary>
    public long PlainConnections { get; set; }

    /// <summary>The memory of OpenSSL and of the kernel's sockets, to which the heap must give way.</summary>
    public long OffHeap => Native + (PlainConnections * OfIdle / 2);

    /// <summary>Plain connections exceed the share, and no memory is reserved for their buffers.</summary>
    public bool IsCrowded => PlainConnections * OfConnection > ForOperators
        && UseOf(MemoryPart.Connections) > ShareOfConnections + ForOperators;

    /// <summary>
    /// Above this, clients are asked to move. Admitted clients need the margin: for example, a TLS connection grows
    /// when its client restores its watches.
    /// </summary>
    public long SheddingLimit =>
        Math.Max(ShareOfConnections + (Limits.Usable / 8), LimitOf(MemoryPart.Connections) + ForOperators);

    /// <summary>The part of the connections' use that is not for <see cref="PlainConnections"/>.</summary>
    public long TlsBytes => Math.Max(UseOf(MemoryPart.Connections) - (PlainConnections * OfConnection), 0);

    /// <summary>How many more plain connections fit. Their limit rises with each one, while they fit idle.</summary>
    public long RoomForPlain
    {
        get
        {
            var (share, tls) = (ShareOfConnections, TlsBytes);
            var whileIdle = tls + OfConnection > share ? 0 : (FreeForIdle - tls - OfConnection + OfIdle) / OfIdle;
            return Math.Max(Math.Max((share - tls) / OfConnection, whileIdle) - PlainConnections, 0);
        }
    }

    private long FreeForIdle
    {
        get
        {
            var tree = Math.Min(UseOf(MemoryPart.Tree), Limits.Usable / 2);
            return Limits.Process - tree - (tree / 2) - ClaimedBeside(MemoryPart.Connections);
        }
    }

    private long ShareOfConnections => WithOutside(RoomFor(MemoryPart.Connections));

    /// <summary>The heap that the lasting parts leave for traffic.</summary>
    private long Free => Math.Max(
        Limits.Usable - Limits.Received - Limits.RecentChanges - UseOf(MemoryPart.Tree) - UseOf(MemoryPart.Watches)
            - UseOf(MemoryPart.Sessions) - HeapOfConnections(idle: 0),
        Limits.LeastFree);

    private long Traffic => UseOf(MemoryPart.Replies) + UseOf(MemoryPart.Learners) + UseOf(MemoryPart.Requests);

    public long UseOf(MemoryPart part) => part == MemoryPart.RecentChanges ? Limits.RecentChanges : _used[(int)part];

    /// <summary>The bytes by which a part is above its limit; negative if it has room.</summary>
    public long ExcessOf(MemoryPart part) => UseOf(part) - LimitOf(part);

    public long LimitOf(MemoryPart part) => part switch
    {
        MemoryPart.Tree => Limits.TreeSize,
        MemoryPart.Watches =>
            Math.Min(RoomFor(part), Limits.Tables - Math.Min(UseOf(MemoryPart.Tree), Limits.TreeSize)),

        // A flood of sessions cannot be shed when the tree grows later.
        MemoryPart.Sessions => Math.Min(RoomFor(part), Limits.Usable / 4),
        MemoryPart.Connections => WithIdle(ShareOfConnections),
        MemoryPart.RecentChanges => Limits.RecentChanges,
        MemoryPart.Received => Limits.Received,

        // These three leave 3/16 of the free memory to the garbage collector.
        MemoryPart.Replies => ReplyBudget.PeakOf(Math.Min(BudgetOfReplies(Free), Limits.Replies)),
        MemoryPart.Learners => Math.Min(BesideAdmin(Free) / 4, Limits.Learners),
        MemoryPart.Requests => BesideAdmin(Free) / 8,
        _ => Math.Max(Free - Math.Max(Traffic, Limits.LeastFree), Limits.GuaranteeOf(MemoryPart.Admin)),
    };

    public void Report(MemoryPart part, long bytes) => _used[(int)part] = bytes;

    /// <summary>The leader cannot delay forwarded requests, so each server admits only its part of the share.</summary>
    public void DivideRequests(int servers)
    {
        var share = LimitOf(MemoryPart.Requests) / CopiesOfRequest;
        RequestLimit = share / servers;
        UnappliedLimit = 2 * share;
    }

    // An import can take nearly all free memory. Ordinary admin answers fit into the garbage collector's part.
    private long BesideAdmin(long free) =>
        Math.Clamp(free + Limits.LeastFree - UseOf(MemoryPart.Admin), Math.Min(free, Limits.LeastFree), free);

    // An import stops further replies, but does not close the clients of those that are admitted.
    private long BudgetOfReplies(long free) => Math.Clamp(UseOf(MemoryPart.Replies), BesideAdmin(free) / 4, free / 4);

    // Lasting parts can shrink only by closing connections. An oversized tree must not cause that, so it counts only
    // with its regular share.
    private long RoomFor(MemoryPart lasting)
    {
        var growth = lasting == MemoryPart.Connections ? Math.Min(Growth, Limits.Usable / 4) : 0;
        var tree = Math.Min(UseOf(MemoryPart.Tree) + growth, Limits.Usable / 2);
        return Math.Max(Limits.Usable - tree - ClaimedBeside(lasting), Limits.GuaranteeOf(lasting));
    }

    private long ClaimedBeside(MemoryPart lasting)
    {
        var claimed = Limits.Received + Limits.RecentChanges + Limits.LeastFree + Limits.GuaranteeOf(MemoryPart.Admin);
        for (var other = MemoryPart.Watches; other <= MemoryPart.Connections; other++)
        {
            var use = other == MemoryPart.Connections ? HeapOfConnections(idle: PlainConnections) : UseOf(other);
            claimed += other == lasting ? 0 : Math.Max(Limits.GuaranteeOf(other), use);
        }

        return claimed;
    }

    // About half of a connection's memory belongs to the kernel and to OpenSSL, and so lies outside the heap.
    private long HeapOfConnections(long idle)
    {
        var use = UseOf(MemoryPart.Connections) - (idle * OfConnection);
        return use - Math.Min(use / 2, Limits.Outside) + (idle * OfIdle / 2);
    }

    private long WithOutside(long heap) => heap + Math.Min(heap, Limits.Outside);

    // Most sessions only send pings. So plain connections may exceed the share for as long as they fit while idle.
    private long WithIdle(long share)
    {
        var limit = Math.Min(share, FreeForIdle - (PlainConnections * OfIdle)) + (PlainConnections * OfConnection);
        return Math.Max(share, limit);
    }
}
