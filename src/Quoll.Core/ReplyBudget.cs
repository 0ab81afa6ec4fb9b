namespace Quoll.Core;

/// <summary>One limit for the replies that wait for all clients. Reads with large answers wait for room.</summary>
internal sealed class ReplyBudget(long limit, long largestAnswer = 0)
{
    /// <summary>
    /// The time (ms) within which the host has either sent an answer, or counts it as held. Without it, a step on
    /// another thread could close the reader of a list that is longer than the budget.
    /// </summary>
    private const int HandOverTime = 1000;

    /// <summary>The answers in front of a change must fit into one step, and into the buffers of an election.</summary>
    private readonly long _maxBeforeChange = Math.Min(6 * 1024 * 1024, limit / 64);

    private long _oversized;   // an answer that is larger than the present limit
    private Instant _oversizedAt;
    private Instant _now;

    /// <summary>Smaller answers never wait, so that pings and ordinary reads go on.</summary>
    public long SmallAnswer { get; } = Math.Min(16 * 1024, limit / 1024);

    /// <summary>A larger answer is refused. 128 MB are far more than clients accept.</summary>
    public long MaxAnswer { get; } = Math.Min(128 * 1024 * 1024, Math.Max(limit, largestAnswer));

    /// <summary>After so many bytes of waiting answers, the host must first see whether the client reads.</summary>
    public long Window => WindowBeside(Held);

    public long Limit => limit;

    /// <summary>The rest is reserved for clients that read promptly.</summary>
    public long LimitOfSlowReaders => limit - (limit / 4);

    /// <summary>On a busy server, something always waits. Even the largest answer is admitted beside so much.</summary>
    public long Negligible => limit / 8;

    /// <summary>Answers that cannot wait, and events, may take the server this far beyond the limit.</summary>
    public long HardLimit => Math.Max(limit, _oversized) + (limit / 2);

    /// <summary>The bytes that the host holds for clients. It sets this before each step.</summary>
    public long Held { get; set; }

    /// <summary>The most that waits under a limit: the hard limit, and the events of one more step.</summary>
    public static long PeakOf(long bytes) => bytes / 4 * 7;

    /// <summary>The small window keeps thousands of slow readers, who each hold one, below the hard limit.</summary>
    public long WindowBeside(long held) => held > LimitOfSlowReaders ? SmallAnswer / 4 : 4 * SmallAnswer;

    /// <summary>Follows the replies' share of the <see cref="MemoryAccount"/>.</summary>
    public void Resize(long peak, Instant now)
    {
        (limit, _now) = (peak / 7 * 4, now);
        if (Held < _oversized && now - _oversizedAt > HandOverTime)
            _oversized = 0;
    }

    /// <summary>
    /// A change is held back while the answers to its session's earlier reads are larger than this, because applying it
    /// forces the server to answer them. A client that alternates reads and writes then needs an fsync for each write,
    /// so this is only a window if the budget could fill up.
    /// </summary>
    /// <param name="awaited">The answers to the waiting reads of all sessions.</param>
    public long BeforeChange(long awaited) => Held + awaited > limit / 2 ? Window : _maxBeforeChange;

    /// <summary>False if the answer is too large. A long list of children must fit even a reduced limit.</summary>
    public bool TryAllow(long size)
    {
        if (size > limit && size <= MaxAnswer)
            (_oversized, _oversizedAt) = (Math.Max(size, _oversized), _now);
        return size <= MaxAnswer;
    }

    /// <summary>
    /// The largest answer with which a prompt reader passes the queue. Its socket takes 64 KB at once. Beyond that,
    /// eight such answers must fit into 125% of the limit: new readers may fill the budget before they turn out slow.
    /// </summary>
    public long PromptAnswerBeside(ClientLane lane) =>
        lane.Withheld is null ? Math.Max(4 * SmallAnswer, RoomBeside(lane, reserved: -limit / 4) / 8) : 0;

    /// <summary>The size of the largest answer that fits beside those of the current step.</summary>
    public long RoomBeside(ClientLane lane, long reserved = 0)
    {
        // During an election, answers would only fill the buffers, and the connections would be closed.
        if (lane.Withheld is not null)
            return 0;

        var used = lane.BudgetUsed;
        return used <= Negligible ? Math.Max(limit, MaxAnswer) : limit - reserved - used;
    }
}
