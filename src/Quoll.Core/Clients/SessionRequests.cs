using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Core.Clients;

/// <summary>
/// The unanswered requests of a session, in order, from all its connections. A change is sent to the leader at once; a read waits until the
/// changes before it are applied.
/// </summary>
internal sealed class SessionRequests
{
    /// <summary>
    /// Limit on the answers of one step, in bytes. Only after the step does the server know whether the client accepts them.
    /// </summary>
    public const int MaxBytesAtOnce = 1024 * 1024;

    private int _heldUntil;   // the next held request is sent once Done reaches this

    /// <summary>The number of changes and syncs received, including those that still wait.</summary>
    public int Begun { get; private set; }

    /// <summary>The number of these that are applied, or answered by the leader.</summary>
    public int Done { get; private set; }

    public Queue<WaitingRequest> Waiting { get; } = new(0);

    /// <summary>Total size of the waiting answers, estimated when the requests arrived.</summary>
    public long AnswerBytes { get; set; }

    /// <summary>True while the session is queued for room in the <see cref="ReplyBudget"/>.</summary>
    public bool AwaitsBudget { get; set; }

    /// <summary>True while the session is queued to be answered as soon as the client lane has room.</summary>
    public bool IsReady { get; set; }

    /// <summary>
    /// The number of unanswered requests. Held requests and syncs are in <see cref="Begun"/> and in <see cref="Waiting"/>, but count once.
    /// </summary>
    public int Outstanding => Begun - Done + Waiting.Count - Held - Syncs + Throttled;

    /// <summary>The number of requests that <see cref="RequestThrottle"/> lets wait.</summary>
    public int Throttled { get; set; }

    /// <summary>True if a new read must wait.</summary>
    public bool IsBusy => Begun != Done || Waiting.Count > 0;

    /// <summary>The number of changes and syncs that are held back in <see cref="Waiting"/>.</summary>
    public int Held { get; private set; }

    /// <summary>The number of syncs that the leader has not answered.</summary>
    public int Syncs { get; private set; }

    /// <summary>
    /// True if a request must be held back. A change sent after a sync may commit before the leader has confirmed that it leads, but a
    /// client expects replies in the order of its requests.
    /// </summary>
    public bool MustHold(OpCode op, ReplyBudget budget) => Operations.IsChange(op)
        ? Held + Syncs > 0 || AnswerBytes > (AwaitsBudget ? 0 : budget.MaxBeforeChange)
        : op == OpCode.Sync && Held > 0;

    /// <summary>Counts a change, or the transaction that a session from another server waits for.</summary>
    public void OnBegun() => Begun++;

    public void OnDone() => Done++;

    public void OnSyncBegun()
    {
        Begun++;
        Syncs++;
        _heldUntil = Begun;
    }

    public void OnSyncDone()
    {
        Done++;
        Syncs--;
    }

    /// <summary>Drops the syncs of a closed connection.</summary>
    public void ForgetSyncs()
    {
        Done += Syncs;
        Syncs = 0;
    }

    /// <summary>
    /// Holds back a change or a sync. It counts as begun, so that later reads wait for it. Returns the value that <see cref="Done"/> must
    /// reach before the request is sent.
    /// </summary>
    public int Hold(bool isSync)
    {
        if (Held + Syncs == 0)
            _heldUntil = Done;
        var until = _heldUntil;
        Held++;
        Begun++;
        if (isSync)
            _heldUntil = Begun;
        return until;
    }

    /// <summary>Puts a request back at the head of the queue.</summary>
    public void PutBack(in WaitingRequest first)
    {
        var behind = Waiting.Count;
        Waiting.Enqueue(first);
        for (; behind > 0; behind--)
            Waiting.Enqueue(Waiting.Dequeue());
    }

    /// <summary>A held request is about to be sent. <see cref="OnBegun"/> will count a change again; a sync stays counted.</summary>
    public void Release(bool isSync)
    {
        Held--;
        if (isSync)
            Syncs++;
        else
            Begun--;
    }
}

/// <summary>A request that waits until <see cref="SessionRequests.Done"/> reaches <paramref name="After"/>.</summary>
internal readonly record struct WaitingRequest(
    Client Client, int After, int Xid, OpCode Op, Instant Arrival, ProvedIdentity[] Identities)
{
    public byte[] Body { get; init; } = [];

    public int BodyLength { get; init; }

    /// <summary>For a held change or sync: its number in <see cref="SessionRequests.Begun"/>. Otherwise 0.</summary>
    public int Held { get; init; }

    /// <summary>The size of the answer, estimated when the request arrived.</summary>
    public long AnswerBytes { get; init; }

    public ClientRequest ToRequest() => new(Client, Xid, Op, Identities, Body.AsSpan(0, BodyLength));
}
