using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Core.Clients;

internal enum RequestState
{
    /// <summary>A change or a sync that must not go to the leader before the earlier reads and syncs end.</summary>
    Held,

    /// <summary>A change that is on its way, and is answered when it is applied.</summary>
    Sent,

    /// <summary>A sync that the leader has not answered.</summary>
    Syncing,

    /// <summary>This server answers it, after all earlier requests.</summary>
    Ready,
}

/// <summary>
/// The unanswered requests of a session, in order, from all its connections. A change is sent to the leader at once; a read waits until the
/// changes before it are applied.
/// </summary>
internal sealed class SessionRequests
{
    private readonly List<WaitingRequest> _entries = [];
    private int _first;
    private int _held;

    /// <summary>The sent changes before the first entry. They are only counted, so a writer needs no entries.</summary>
    public int SentAhead { get; private set; }

    /// <summary>Total size of the waiting answers, estimated when the requests arrived.</summary>
    public long AnswerBytes { get; private set; }

    /// <summary>True while the session is queued for room in the <see cref="ReplyBudget"/>.</summary>
    public bool AwaitsBudget { get; set; }

    /// <summary>True while the session is queued to be answered as soon as the client lane has room.</summary>
    public bool IsReady { get; set; }

    public int Outstanding => SentAhead + _entries.Count - _first + Throttled;

    /// <summary>The number of requests that <see cref="RequestThrottle"/> lets wait.</summary>
    public int Throttled { get; set; }

    public bool HasQueued => _entries.Count > 0;

    /// <summary>True if a new read must wait.</summary>
    public bool IsBusy => SentAhead > 0 || _entries.Count > 0;

    /// <summary>The number of syncs that the leader has not answered.</summary>
    public int Syncs { get; private set; }

    /// <summary>
    /// True if a request must be held back. A change sent after a sync may commit before the leader has confirmed that it leads, but a
    /// client expects replies in the order of its requests.
    /// </summary>
    public bool MustHold(OpCode op, ReplyBudget budget, Backlog backlog) => Operations.IsChange(op)
        ? _held + Syncs > 0 || AnswerBytes > (AwaitsBudget ? 0 : budget.BeforeChange(backlog.AnswerBytes))
        : op == OpCode.Sync && _held > 0;

    public void Add(in WaitingRequest request)
    {
        _entries.Add(request);
        Count(request, 1);
    }

    /// <summary>The session's newest request is a change that was sent at once.</summary>
    public void AddSent()
    {
        Invariant.Holds(_held + Syncs == 0);
        if (_entries.Count == 0)
            SentAhead++;
        else
            _entries.Add(new WaitingRequest { State = RequestState.Sent });
    }

    /// <summary>All entries wait for another change: a held one that was sent, or one from another server.</summary>
    public void AddSentAhead() => SentAhead++;

    public bool TryPeek(out WaitingRequest first)
    {
        first = _entries.Count > 0 ? _entries[_first] : default;
        return _entries.Count > 0;
    }

    public void RemoveFirst()
    {
        Count(_entries[_first++], -1);
        for (; _first < _entries.Count && _entries[_first].State == RequestState.Sent; _first++)
            SentAhead++;
        if (2 * _first < _entries.Count)
            return;
        _entries.RemoveRange(0, _first);
        _first = 0;
    }

    /// <summary>The oldest change is applied. The reads before it must have been answered.</summary>
    public void OnChangeDone()
    {
        Invariant.Holds(SentAhead > 0);
        SentAhead--;
    }

    public void OnHeldSyncSent() => ChangeOldest(RequestState.Held, RequestState.Syncing);

    public void OnSyncDone() => ChangeOldest(RequestState.Syncing, RequestState.Ready);

    private void ChangeOldest(RequestState from, RequestState to)
    {
        var index = _first;
        while (_entries[index].State != from)
            index++;
        Count(_entries[index], -1);
        _entries[index] = _entries[index] with { State = to };
        Count(_entries[index], 1);
    }

    private void Count(in WaitingRequest request, int sign)
    {
        AnswerBytes += sign * request.AnswerBytes;
        if (request.State == RequestState.Held)
            _held += sign;
        else if (request.State == RequestState.Syncing)
            Syncs += sign;
    }
}

/// <summary>An entry of <see cref="SessionRequests"/>. That of a sent change has only its state.</summary>
internal readonly record struct WaitingRequest(
    Client Client, RequestState State, int Xid, OpCode Op, Instant Arrival, ProvedIdentity[] Identities)
{
    public byte[] Body { get; init; } = [];

    public int BodyLength { get; init; }

    /// <summary>The size of the answer, estimated when the request arrived.</summary>
    public long AnswerBytes { get; init; }

    public ClientRequest ToRequest() => new(Client, Xid, Op, Identities, Body.AsSpan(0, BodyLength));
}
