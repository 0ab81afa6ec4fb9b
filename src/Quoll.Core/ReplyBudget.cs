namespace Quoll.Core;

/// <summary>One limit for the replies that wait for all clients. Reads with large answers wait for room.</summary>
internal sealed class ReplyBudget(long limit)
{
    /// <summary>Smaller answers never wait, so that pings and ordinary reads go on.</summary>
    public long SmallAnswer { get; } = Math.Min(16 * 1024, limit / 1024);

    /// <summary>A larger answer is refused. 128 MB are far more than clients accept.</summary>
    public long MaxAnswer { get; } = Math.Min(128 * 1024 * 1024, limit);

    /// <summary>
    /// A change is held back while the answers to its session's earlier reads are larger than this. Applying the change
    /// forces the server to answer these reads, whether or not the client and the budget have room.
    /// </summary>
    public long MaxBeforeChange { get; } = Math.Min(6 * 1024 * 1024, limit / 64);

    public long Limit => limit;

    /// <summary>The rest is reserved for clients that read promptly.</summary>
    public long LimitOfSlowReaders => limit - (limit / 4);

    /// <summary>Answers that cannot wait, and events, may take the server this far beyond the limit.</summary>
    public long HardLimit => limit + (limit / 2);

    /// <summary>The bytes that the host holds for clients. It sets this before each step.</summary>
    public long Held { get; set; }

    /// <summary>The size of the largest answer that fits beside those of the current step.</summary>
    public long RoomBeside(ClientLane lane, long reserved = 0)
    {
        // During an election, answers would only fill the buffers, and the connections would be closed.
        if (lane.Withheld is not null)
            return 0;

        // On a busy server, something always waits. The largest answers must get their turn all the same.
        var used = lane.BudgetUsed;
        return used <= limit / 8 ? limit : limit - reserved - used;
    }
}
