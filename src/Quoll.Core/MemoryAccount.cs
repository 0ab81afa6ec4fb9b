namespace Quoll.Core;

/// <summary>
/// The use and the limit of each part of a server's memory, in bytes. A part always gets its guaranteed share, and may
/// borrow what the others neither use nor are guaranteed. The tree lends all that it does not use, and takes it back by
/// growing. So a limit can fall below the use, and the part's own back pressure then reduces the use.
/// </summary>
/// <remarks>
/// The peer reports its parts at the start of each step, and the host reports the others. Each part has one writer at a
/// time, so a reader on another thread at worst sees a use that is slightly out of date.
/// </remarks>
internal sealed class MemoryAccount
{
    /// <summary>A connection with its buffers for small requests, and with its socket in the kernel.</summary>
    public const int OfConnection = 12 * 1024;

    /// <summary>A plain connection without buffers. Half of it is the kernel's.</summary>
    public const int OfIdle = 5 * 1024;

    /// <summary>The additional memory of a connection with TLS. Most of it is OpenSSL's.</summary>
    public const int OfTls = 52 * 1024;

    public const int OfSession = 512;

    /// <summary>Connections may exceed their limit by this much, so that operators and probes still get in.</summary>
    public const int ForOperators = 2 * 1024 * 1024;

    /// <summary>A request is also a proposal, and lies in the buffers of the log and of links.</summary>
    public const int CopiesOfRequest = 4;

    /// <summary>Connections take seconds to close, so they leave the tree this much to grow meanwhile.</summary>
    private const long Growth = 16 * 1024 * 1024;

    private const int Parts = (int)MemoryPart.Admin + 1;

    private readonly long[] _used = new long[Parts];
    private readonly long[] _guaranteed = new long[Parts];

    public MemoryAccount(MemoryLimits limits) => Limits = limits;

    public MemoryLimits Limits
    {
        get;
        set
        {
            if (ReferenceEquals(field, value))
                return;
            field = value;
            for (var part = 0; part < Parts; part++)
                _guaranteed[part] = value.GuaranteeOf((MemoryPart)part);
            Report(MemoryPart.RecentChanges, value.RecentChanges);
        }
    }

    /// <summary>The bytes of requests that this server may have in progress, without their copies.</summary>
    public long RequestLimit { get; private set; } = long.MaxValue;

    /// <summary>The bytes of connections that were accepted although even the reserve was in use.</summary>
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

    private long ShareOfConnections => WithOutside(RoomFor(MemoryPart.Connections));

    public long UseOf(MemoryPart part) => _used[(int)part];

    /// <summary>The bytes by which a part is above its limit; negative if it has room.</summary>
    public long ExcessOf(MemoryPart part) => UseOf(part) - LimitOf(part);

    public long LimitOf(MemoryPart part) => part switch
    {
        MemoryPart.Tree => Limits.TreeSize,
        MemoryPart.Watches =>
            Math.Min(RoomFor(part), Limits.Tables - Math.Min(UseOf(MemoryPart.Tree), Limits.TreeSize)),
        MemoryPart.Sessions => Math.Min(RoomFor(part), Limits.Usable / 4),
        MemoryPart.Connections => WithIdle(ShareOfConnections),
        MemoryPart.RecentChanges => Limits.RecentChanges,
        MemoryPart.Received => Limits.Received,

        // Replies come and go in large arrays, for which the garbage collector needs free space.
        MemoryPart.Replies => Math.Min(RoomFor(part, spare: Limits.Usable / 8), ReplyBudget.PeakOf(Limits.Replies)),
        MemoryPart.Learners => Math.Min(RoomFor(part), Limits.Learners),

        // Every server must hold the proposals that the others admit, even if its own watches take far more memory.
        MemoryPart.Requests => Math.Min(RoomFor(part), Limits.Usable / 8),
        _ => RoomFor(part),
    };

    public void Report(MemoryPart part, long bytes) => _used[(int)part] = bytes;

    /// <summary>The leader cannot delay forwarded requests, so each server admits only its part of the share.</summary>
    public void DivideRequests(int servers) =>
        RequestLimit = LimitOf(MemoryPart.Requests) / (CopiesOfRequest * servers);

    private static bool IsLasting(MemoryPart part) => part <= MemoryPart.Connections;

    private long RoomFor(MemoryPart part, long spare = 0)
    {
        // Lasting parts can shrink only by closing connections. A burst of traffic or an oversized tree must not cause
        // that, so they count these only with their regular shares.
        var tree = UseOf(MemoryPart.Tree) + (part == MemoryPart.Connections ? Math.Min(Growth, Limits.Usable / 4) : 0);
        var room = Limits.Usable - spare - (IsLasting(part) ? Math.Min(tree, Limits.Usable / 2) : tree);
        return Math.Max(room - ClaimedBeside(part), _guaranteed[(int)part]);
    }

    private long ClaimedBeside(MemoryPart part)
    {
        var claimed = 0L;
        for (var other = MemoryPart.Watches; other <= MemoryPart.Admin; other++)
        {
            var use = other == MemoryPart.Connections ? HeapOfConnections(areIdle: IsLasting(part)) : UseOf(other);
            if (other != part)
                claimed += Math.Max(_guaranteed[(int)other], IsLasting(part) && !IsLasting(other) ? 0 : use);
        }

        return claimed;
    }

    // About half of a connection's memory belongs to the kernel and to OpenSSL, and so lies outside the heap.
    private long HeapOfConnections(bool areIdle)
    {
        var idle = areIdle ? PlainConnections : 0;
        var use = UseOf(MemoryPart.Connections) - (idle * OfConnection);
        return use - Math.Min(use / 2, Limits.Outside) + (idle * OfIdle / 2);
    }

    private long WithOutside(long heap) => heap + Math.Min(heap, Limits.Outside);

    // Most sessions only send pings. So plain connections may exceed the share for as long as they fit while idle.
    private long WithIdle(long share)
    {
        var tree = Math.Min(UseOf(MemoryPart.Tree), Limits.Usable / 2);
        var free = Limits.Process - tree - (tree / 2) - ClaimedBeside(MemoryPart.Connections);
        var limit = Math.Min(share, free - (PlainConnections * OfIdle)) + (PlainConnections * OfConnection);
        return Math.Max(share, limit);
    }
}
