using Quoll.Core.Clients;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// Processes all requests. A change becomes a proposal, is applied once committed, and is then answered. A read is answered at once unless
/// changes of the same session are before it. Each session thus gets its replies in the order of its requests and sees its own changes,
/// whichever connections it uses, and no session waits for another.
/// </summary>
internal sealed class RequestPipeline
{
    private readonly Database _database;
    private readonly ServingState _state;
    private readonly Outbox _outbox;
    private readonly ISessionEvents _events;
    private readonly Reads _reads;
    private readonly LocalAnswers _answers;
    private readonly Replies _replies;
    private readonly Refusals _refusals;
    private readonly AuditTrail? _audit;
    private readonly DigestNotices _digests;
    private readonly Queue<SessionRequests> _ready = new();
    private readonly Backlog _backlog = new();
    private PendingWrites _writes = new();

    public RequestPipeline(
        Database database, ServingState state, WatchManager watches, Outbox outbox, ISessionEvents events)
    {
        _events = events;
        _database = database;
        _state = state;
        _outbox = outbox;
        Watches = watches;
        outbox.Clients.OwesEvents = false;   // an earlier pipeline's connections are closed
        Stats.Namespaces = database.Tree.Namespaces;
        _audit = database.Options.Audits == AuditScope.None
            ? null
            : new AuditTrail(outbox.Audited, database.Options.Audits);
        _digests = new DigestNotices(database, outbox.Notices);
        Applier = new TxnApplier(database);
        Awaited = new AwaitedChanges(database);
        _reads = new Reads(database, watches.Access, watches, outbox.Clients)
        {
            OnTooLarge = new OversizedReplies(outbox, state.Clock).OnRefused,
        };
        Admission = new ReadAdmission(database, _reads.Sizes, outbox.Clients, state.Clock);
        _replies = new Replies(outbox.Clients);
        _refusals = new Refusals(database, watches.Access, state);
        _answers = new LocalAnswers(database, _reads, _refusals, _audit, outbox.Clients, events);
    }

    public WatchManager Watches { get; }

    private static ReadOnlySpan<byte> SyncOfRoot => "\0\0\0\u0001/"u8;

    public ReadAdmission Admission { get; }

    public TxnApplier Applier { get; }

    public AwaitedChanges Awaited { get; }

    /// <summary>The sessions that this server tracks.</summary>
    public required ServedSessions Sessions { get; init; }

    /// <summary>Requests received and not yet answered.</summary>
    public int Outstanding => _writes.Count + _backlog.Count;

    /// <summary>Changes not yet applied.</summary>
    public int ChangesUnderWay => _writes.Count;

    public long OutstandingBytes => Proposals.Bytes + _backlog.Bytes + _writes.Bytes;

    /// <summary>The part of those that waits behind other requests, or for room for its replies.</summary>
    public long QueuedBytes => _backlog.Bytes;

    /// <summary>The client lane was full before everything committed was applied and answered.</summary>
    public bool HasMore => _outbox.Clients.OwesEvents || _ready.Count > 0 || _state.TryPeekDue(out _);

    public bool HasDeferredReads => _ready.Count > 0;

    public RequestStats Stats => _outbox.Clients.Stats;

    private Instant Now => _state.Clock.Real;

    private Proposals Proposals => _state.Proposals;

    private IChangeRoute Route => _state.Route ?? throw new InvalidOperationException("there is no leader");

    /// <summary>
    /// A newer epoch has begun, and all earlier ones are applied. They cannot gain transactions, so the changes that
    /// still wait never ran. Sends them again, and then the open syncs.
    /// </summary>
    /// <param name="clients">The open connections.</param>
    public void Resume(IReadOnlyList<Client> clients)
    {
        Invariant.Holds(_state.Submits && !HasMore);
        (var unanswered, _writes) = (_writes, new PendingWrites());
        for (; unanswered.TryPeek(out var write); unanswered.RemoveFirst())
            SendAgain(write, unanswered.FirstBody);
        foreach (var client in clients)
        {
            for (var syncs = client.Session!.Requests.Syncs; syncs > 0; syncs--)
                Route.TrySync(client, 0, SyncOfRoot);
        }

        foreach (var client in clients)
            AnswerWaiting(client.Session!.Requests);
        AnswerAdmitted();
    }

    /// <summary>Processes a request from an open connection. The caller has touched its session.</summary>
    public void Submit(in ClientRequest request)
    {
        var (client, op) = (request.Client, request.Op);
        var requests = client.Session!.Requests;
        if (requests.HasQueued && requests.MustHold(op, _outbox.Clients.Budget, _backlog))
            Wait(request, RequestState.Held);
        else if (TrySubmitChange(request))
            requests.AddSent();
        else if (TrySubmitSync(request))
            Wait(request, RequestState.Syncing);
        else if (requests.IsBusy || !Admission.TryAdmit(request, requests))
            Wait(request, RequestState.Ready);
        else
            _answers.Answer(request, Now, Now);
    }

    /// <summary>Closes a session, and answers the client if the client requested it.</summary>
    public void SubmitCloseSession(Client? client, Session session, int xid) =>
        Begin(new PendingWrite(Route.CloseSession(session, xid), client, session.Id, OpCode.CloseSession, xid, Now));

    public void SubmitCreateSession(Client? client, Session session) =>
        Begin(new PendingWrite(Route.CreateSession(session), client, session.Id, OpCode.CreateSession, 0, Now));

    /// <summary>The leader has answered a sync: the client is answered once <paramref name="after"/> is applied.</summary>
    public void OnSync(Zxid after, Client client)
    {
        Awaited.OnSync(after, client);
        AnswerAwaited();
    }

    /// <summary>The client accepts data again.</summary>
    public void OnCapacity(Client client)
    {
        if (client is { State: ClientState.Open, Session: { } session })
            AnswerWaiting(session.Requests);
    }

    /// <summary>Once in each step: goes on with the events of a transaction that has too many for one.</summary>
    public void ContinueEvents()
    {
        if (_outbox.Clients.OwesEvents)
            Watches.Trigger(Applier.Changes, Applier.Header.Zxid, mayPause: _state.Serves);
    }

    /// <summary>Applies committed transactions in order and answers their requests, until the client lane is full.</summary>
    public void ApplyCommitted()
    {
        Proposals.ReleaseSynced();

        // Answer deferred reads first: later they would return newer data than their place in the order allows.
        while (!_outbox.Clients.IsFull && _ready.TryDequeue(out var requests))
        {
            requests.IsReady = false;
            AnswerWaiting(requests);
        }

        while (_ready.Count == 0 && !_outbox.Clients.IsFull && _state.TryPeekDue(out var proposal))
        {
            var txn = proposal.Txn.Span;
            var writeBefore = _database.LastWrite;
            AnswerReadsBefore(txn);
            var digestMatches = Applier.Apply(txn);

            // A learner must have applied all of its history when it begins to serve.
            if (_state.Serves)
                _outbox.Clients.Work.Add(Applier.Results.Count + Applier.Changes.All.Length);

            var isAskedHere = _writes.TryPeek(out var write) && write.Became(Applier.Header);
            Watches.Trigger(Applier.Changes, proposal.Zxid.Value, mayPause: _state.Serves);

            // The reply to a change is sent at once, and must follow its client's events.
            if (_outbox.Clients.OwesEvents && isAskedHere
                && write is { Client: { WatchCount: > 0 } watcher, Op: not OpCode.CloseSession })
                Watches.TriggerAhead(Applier.Changes, proposal.Zxid.Value, watcher);
            _audit?.OnEphemeralsEnded(Applier.Header.ClientId, Applier.Changes);
            if (!digestMatches)
                _digests.OnMismatch(proposal.Zxid, Now);
            Invariant.Holds(_database.LastProcessed == proposal.Zxid);
            _outbox.Peers.Stats.AddAge(_outbox.Peers.Stats.UntilApplied, Applier.Header.Time);
            Finish(txn, proposal.Zxid.Value, isAskedHere, write);
            Proposals.RemoveFirst(writeBefore);
            _state.Route?.OnApplied(proposal.Zxid.Value);
            AnswerAwaited();
        }

        AnswerAdmitted();
    }

    /// <summary>
    /// A client's connection has closed. The server submits the held changes at once: if it waited, the client could look for a change at
    /// another server, not find it, and repeat it.
    /// </summary>
    public void OnClosed(Client client)
    {
        if (client.Session?.Requests is not { } requests)
            return;
        while (requests.TryPeek(out var request))
        {
            requests.RemoveFirst();
            if (request.State == RequestState.Held)
                SendOn(request);
            else if (request.Op == OpCode.CloseSession && client.Session.IsLocal)
                _answers.Answer(new ClientRequest(client, request.Xid, request.Op, request.Identities, default), request.Arrival, Now);
            _backlog.Release(request);
        }
    }

    // Reads may wait only for room, at their client or in the budget. They must not see its later changes.
    private void AnswerReadsBefore(ReadOnlySpan<byte> txn)
    {
        if (_backlog.Count == 0 || !_writes.TryPeek(out var write))
            return;
        if (write.Client?.Session?.Requests is not { SentAhead: 0 } requests)
            return;
        var reader = new JuteReader(txn);
        if (write.Became(TxnHeader.Read(ref reader)))
            AnswerWaiting(requests, isForced: true);
    }

    private void AnswerAdmitted()
    {
        while (Admission.CallNext() is { } admitted)
            AnswerWaiting(admitted);
    }

    private void AnswerAwaited()
    {
        while (Awaited.TakeNext() is { } requests)
            AnswerWaiting(requests);
    }

    private bool TrySubmitSync(in ClientRequest request) =>
        request.Op == OpCode.Sync && _state.Route?.TrySync(request.Client, request.Xid, request.Body) == true;

    private bool TrySubmitChange(in ClientRequest request)
    {
        if (!_refusals.GoesToLeader(request.Client.Session!, request.Op, request.Body))
            return false;
        SubmitWrite(request);
        return true;
    }

    private void SubmitWrite(in ClientRequest change)
    {
        var (client, session, op, xid) = (change.Client, change.Client.Session!, change.Op, change.Xid);
        var body = change.Body;
        if (op == OpCode.CloseSession)
        {
            SubmitCloseSession(client, session, xid);
            return;
        }

        if (session.IsLocal && EphemeralChange.IsOne(op, body))
        {
            Sessions.Upgrade(session);
            SubmitCreateSession(null, session);
        }

        var hiddenOps = op == OpCode.Multi ? MultiRequest.HiddenOps(body) : null;
        var zxid = Route.Change(change);
        var write = new PendingWrite(zxid, client, session.Id, op, xid, Now)
        {
            Identities = change.Identities,
            HiddenOps = hiddenOps,
            Audited = _audit?.Describe(change),
        };
        Begin(write, body);
    }

    private void Begin(in PendingWrite write, ReadOnlySpan<byte> body = default) =>
        _writes.Add(write, body, Proposals.Last);

    // The client of a closed connection may have looked for its change at another server, so that must not run.
    private void SendAgain(in PendingWrite write, ReadOnlySpan<byte> body)
    {
        Invariant.Holds(write.Zxid == 0);
        var client = write.Client ?? Sessions.Find(write.SessionId)?.Client;
        if (client is not { State: ClientState.Open, Session: { } session })
        {
            write.Client?.Session!.Requests.OnChangeDone();
            return;
        }

        var zxid = write.Op switch
        {
            OpCode.CreateSession => Route.CreateSession(session),
            OpCode.CloseSession => Route.CloseSession(session, write.Xid),
            _ => Route.Change(new ClientRequest(client, write.Xid, write.Op, write.Identities, body)),
        };
        _writes.Add(write with { Zxid = zxid }, body, Proposals.Last);
    }

    private void Finish(ReadOnlySpan<byte> txn, long zxid, bool isAskedHere, in PendingWrite write)
    {
        var header = Applier.Header;
        Client? askedFor = null;
        if (isAskedHere)
        {
            _writes.RemoveFirst();
            askedFor = write.Client;
            if (askedFor is not null && header.Type != (int)OpCode.Error)
                Stats.OnOperation(write.Op);
            if (write.Audited is { } audited)
                _audit!.OnApplied(audited, write.HiddenOps, Applier, txn);
        }

        if (Moves.IsNewSession(header))
            _events.OnSessionCreated(header.ClientId);
        else if (Moves.IsOne(header))
            _events.OnSessionMoved(header.ClientId, new Zxid(zxid));

        // The leader refused the request because the session has moved to another server, where it is alive.
        var hasMoved = header.Type == (int)OpCode.Error && Applier.Error == ErrorCode.SessionMoved;
        if (askedFor is { Session: { } session } client)
        {
            session.Requests.OnChangeDone();
            if (hasMoved)
            {
                // Do not answer the client: this may be its old connection, and only the new one counts (ZOOKEEPER-710).
                _events.OnSessionLeft(client);
                session.Closing &= write.Op != OpCode.CloseSession;
            }
            else if (client.State != ClientState.Closed)
            {
                if (write.Op != OpCode.CreateSession)
                    _replies.Reply(client, write, Applier, txn, zxid);
                _answers.Count(client, write.Op, write.Xid, Now, Now - write.Arrival, isRead: false);
            }

            AnswerWaiting(session.Requests);
        }

        if (header.Type == (int)OpCode.CloseSession || (askedFor is not null && write.Op == OpCode.CloseSession && !hasMoved))
            _events.OnSessionClosed(header.ClientId, askedFor);
    }

    private void Wait(in ClientRequest request, RequestState state)
    {
        var requests = request.Client.Session!.Requests;
        var waiting = new WaitingRequest(request.Client, state, request.Xid, request.Op, Now, request.Identities)
        {
            AnswerBytes = _reads.Sizes.Of(request),
        };
        _reads.CountWork(request);
        _backlog.Add(requests, waiting, request.Body);
    }

    private void AnswerWaiting(SessionRequests requests, bool isForced = false)
    {
        if (!requests.HasQueued)
            return;
        var (lane, before) = (_outbox.Clients, _outbox.Clients.Size);
        while (requests.TryPeek(out var next) && IsDue(next, requests))
        {
            if (!isForced && lane.IsFull)
            {
                if (!requests.IsReady)
                    _ready.Enqueue(requests);
                requests.IsReady = true;
                return;
            }

            if (next.State == RequestState.Held ? !TryRelease(next, requests) : !isForced && !MayAnswer(next, requests))
                return;
            requests.RemoveFirst();
            if (next.State == RequestState.Held)
                SendOn(next);
            else
                Answer(next, isForced);

            // A host without flow control would never reset the flag.
            next.Client.IsFull |= lane.SharesBytes && lane.Size - before > lane.Budget.Window;
            _backlog.Release(next);
        }
    }

    private bool IsDue(in WaitingRequest first, SessionRequests requests) => first.State switch
    {
        RequestState.Held => _state.Submits,
        RequestState.Ready => requests.SentAhead == 0,
        _ => false,
    };

    private bool MayAnswer(in WaitingRequest read, SessionRequests requests) =>
        !read.Client.IsFull && Admission.TryAdmit(read.ToRequest(), requests);

    private void Answer(in WaitingRequest read, bool isForced)
    {
        if (isForced && !Admission.AdmitsUrgent(read.ToRequest()))
            _outbox.Clients.Reply(read.Client, read.Xid, _database.LastProcessed.Value, Reads.NoRoom);
        else
            _answers.Answer(read.ToRequest(), read.Arrival, Now);
    }

    // A sync is sent, but stays in the queue. A refusal stays until the changes before it are answered.
    private bool TryRelease(in WaitingRequest held, SessionRequests requests)
    {
        var request = held.ToRequest();
        if (!TrySubmitSync(request))
            return requests.SentAhead == 0 || _refusals.GoesToLeader(held.Client.Session!, held.Op, request.Body);
        requests.OnHeldSyncSent();
        return false;
    }

    private void SendOn(in WaitingRequest held)
    {
        var (client, session) = (held.Client, held.Client.Session!);
        var request = held.ToRequest();
        if (session.Closing)
            _events.OnSessionLeft(client);
        else if (_state.Submits && TrySubmitChange(request))
            session.Requests.AddSentAhead();
        else if (client.State != ClientState.Closed || (held.Op == OpCode.CloseSession && session.IsLocal))
            _answers.Answer(request, held.Arrival, Now);
    }
}
