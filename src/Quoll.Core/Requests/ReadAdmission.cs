using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>
/// Admits reads whose answers fit the <see cref="ReplyBudget"/>. Sessions with other reads wait in one queue, so that
/// smaller answers cannot take the room for ever. Clients that read promptly go first, since they keep no memory.
/// </summary>
internal sealed class ReadAdmission(Database database, AnswerSizes sizes, ClientLane lane, PeerClock clock)
{
    /// <summary>
    /// A slow reader lets the prompt ones pass that arrive within this time (ms) after it. Otherwise a fast client's
    /// long list would wait for all caches that are loading over a slow link.
    /// </summary>
    private const int Handicap = 10_000;

    private readonly PriorityQueue<SessionRequests, (long Time, long Number)> _queue = new();
    private long _queued;
    private SessionRequests? _called;

    /// <summary>The sessions that wait.</summary>
    public int Count => _queue.Count;

    public bool IsAwaited => _queue.Count > 0;

    /// <summary>The time at which the queue has formed, or has last called a session.</summary>
    public Instant MovedAt { get; private set; }

    /// <summary>True if the server may answer the request now. Otherwise its session is in the queue.</summary>
    public bool TryAdmit(in ClientRequest read, SessionRequests requests)
    {
        var isCalled = _called == requests;
        _called = null;
        if (isCalled ? Fits(read, RoomFor(read.Client, lane)) : Admits(read, lane))
            return true;
        if (!IsAwaited)
            MovedAt = clock.Real;
        if (!requests.AwaitsBudget)
            _queue.Enqueue(requests, (clock.Real.Milliseconds + (IsSlow(read.Client) ? Handicap : 0), _queued++));
        requests.AwaitsBudget = true;
        return false;
    }

    /// <summary>True if the answer fits beside those in a lane, and need not queue. Changes nothing.</summary>
    public bool Admits(in ClientRequest read, ClientLane beside) =>
        (!IsAwaited && Fits(read, RoomFor(read.Client, beside)))
        || IsWithin(read, IsSlow(read.Client) ? 0 : lane.Budget.PromptAnswerBeside(beside));

    /// <summary>True if the server can answer a read that cannot wait.</summary>
    public bool AdmitsUrgent(in ClientRequest read) => Fits(read, lane.Budget.HardLimit - lane.BudgetUsed);

    /// <summary>Returns the first session of the queue if its read fits now. The caller answers it at once.</summary>
    public SessionRequests? CallNext()
    {
        _called = null;
        if (!_queue.TryPeek(out var first, out _) || lane.IsFull)
            return null;
        if (first.TryPeek(out var read) && !FitsNow(read))
            return null;
        (first.AwaitsBudget, MovedAt) = (false, clock.Real);
        return _called = _queue.Dequeue();
    }

    private bool IsSlow(Client client) => client.BehindUntil > clock.Real;

    private long RoomFor(Client client, ClientLane beside) =>
        lane.Budget.RoomBeside(beside, IsSlow(client) ? lane.Budget.Limit - lane.Budget.LimitOfSlowReaders : 0);

    // Measuring a long multi in each step would slow the server down.
    private bool FitsNow(in WaitingRequest read)
    {
        var room = RoomFor(read.Client, lane);
        var fitsAsEstimated = room >= Math.Min(read.AnswerBytes, lane.Budget.MaxAnswer);
        return fitsAsEstimated ? Fits(read.ToRequest(), room) : IsShared(read.ToRequest());
    }

    private bool Fits(in ClientRequest read, long room) => IsWithin(read, room) || IsShared(read);

    private bool IsShared(in ClientRequest read) => sizes.SharedOf(read) is { } bytes && lane.Shares(bytes);

    private bool IsWithin(in ClientRequest read, long room)
    {
        // With room for any answer, a read needs no second lookup.
        var largest = read.Op == OpCode.GetData ? database.Options.MaxTxn : long.MaxValue;
        if (room >= Math.Min(largest, lane.Budget.MaxAnswer))
            return true;

        // The refusal of an answer that can never fit takes no room.
        var size = sizes.Of(read);
        return size <= Math.Max(room, lane.Budget.SmallAnswer) || size > lane.Budget.MaxAnswer;
    }
}
