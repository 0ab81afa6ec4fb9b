using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Connections;

/// <summary>These parts outlive a <see cref="ClientService"/>.</summary>
/// <param name="Clients">The connections.</param>
/// <param name="Ids">The source of session ids.</param>
/// <param name="Outbox">Receives the replies.</param>
/// <param name="HandOver">Begins to hand the leadership over to a server. Returns why it cannot, or null.</param>
/// <param name="Limiter">The rate limit.</param>
internal sealed record ClientContext(
    ClientRegistry Clients, SessionIds Ids, Outbox Outbox, Func<long, string?> HandOver, RateLimiter Limiter);

/// <summary>
/// Serves clients: their connections, sessions and requests. It ends with its role, unless the connections outlive that
/// (<see cref="ElectionHold"/>).
/// </summary>
internal sealed class ClientService : ISessionEvents
{
    /// <summary>The time (ms) after the begin of a role in which clients may return and wait.</summary>
    private const int MaxCrowd = 60_000;

    /// <summary>The time (ms) for which sessions still do not expire when no client waits here: some may wait at other servers.</summary>
    private const int AfterCrowd = 3_000;

    /// <summary>
    /// A leader closes expired sessions in batches, and begins the next when the last is applied. A step that closed
    /// thousands would keep it silent for so long that its followers elect another leader.
    /// </summary>
    private const int SessionsInBatch = 256;

    /// <summary>A batch also ends with the session that brings it to this number of ephemeral znodes.</summary>
    private const int EphemeralsInBatch = 4096;

    private readonly PeerOptions _options;
    private readonly Database _database;
    private readonly Outbox _outbox;
    private readonly Handshake _handshake;
    private readonly Authentication _authentication;
    private readonly RequestThrottle _throttle;
    private readonly RateLimiter _limiter;
    private readonly LeaseGuard _guard;
    private readonly Maintenance _maintenance;
    private Instant? _began;
    private Instant _crowdEnds;
    private Zxid? _endOfFullBatch;

    /// <param name="database">The database to serve.</param>
    /// <param name="proposals">The transactions under way.</param>
    /// <param name="route">The route of changes to the leader; null if there is none.</param>
    /// <param name="sessions">The sessions of this server's clients or, on a leader, of all servers' clients.</param>
    /// <param name="context">The connections, session ids, and where replies go.</param>
    public ClientService(
        Database database, Proposals proposals, IChangeRoute? route, SessionTracker sessions, ClientContext context)
    {
        _options = database.Options;
        _database = database;
        _outbox = context.Outbox;
        Sessions = new ServedSessions(sessions, _options.TickTime);
        var access = new AccessControl(_options);
        var watches = new WatchManager(_options, _outbox, context.Clients, access);
        Pipeline = new RequestPipeline(database, proposals, route, watches, _outbox, this) { Sessions = Sessions };
        _throttle = new RequestThrottle(_options, Pipeline, _outbox.Clients);
        _limiter = context.Limiter;
        _authentication = new Authentication(_options, access, _outbox);
        _handshake = new Handshake(database, this, context.Ids, _outbox);
        Hold = new ElectionHold(this, _throttle, context);
        _guard = new LeaseGuard(context, Hold);
        Dismissals = new Dismissals(this, database, context);
        Replaced = new ReplacedConnections(_outbox.Clients);
        _maintenance = new Maintenance(database, access, Dismissals, context);
    }

    public ElectionHold Hold { get; }

    public Dismissals Dismissals { get; }

    public ReplacedConnections Replaced { get; }

    public ServedSessions Sessions { get; }

    public RequestPipeline Pipeline { get; }

    /// <summary>
    /// The first zxid of the epoch; 0 without a leader. Until the epoch's first change, an Apache server answers with this zxid, although
    /// no transaction has it. A client that has seen it is therefore not ahead of this server.
    /// </summary>
    public Zxid EpochStart => Zxid.OfEpoch(Hold.Term.Epoch);

    /// <summary>False while the audit log takes no more records: then the server reads no requests.</summary>
    public bool AuditHasCapacity { get; set; } = true;

    /// <summary>
    /// False while the server must not read from the connection: its session is being created, too much is under way,
    /// the client lane is full, or the lease has ended. Unread data waits in the socket, and TCP slows the client down.
    /// </summary>
    public bool Accepts(Client client) =>
        !_outbox.Clients.IsFull && !IsHeld(client) && !client.IsDismissed && Hold.HasLease(RealTime);

    /// <summary>True if a request that the server has read is not answered yet.</summary>
    public bool HasUnanswered => Hold.IsHolding || Pipeline.Outstanding + _throttle.Count > 0;

    /// <summary>The connections are held, and go on with the parts of the next role.</summary>
    public void ContinueWith(Proposals proposals, IChangeRoute route, SessionTracker sessions)
    {
        Invariant.Holds(Hold.State == HoldState.Waiting);
        Pipeline.ContinueWith(proposals, route);
        Sessions.ContinueWith(sessions, Pipeline.Now);
        (_began, _endOfFullBatch) = (null, null);
    }

    /// <summary>Releases the clients that are held for too long.</summary>
    public void LimitHold()
    {
        _guard.Advance(RealTime);
        Replaced.CloseDue(RealTime);
    }

    /// <summary>Renews the sessions of learners whose leases have ended.</summary>
    public void CheckGrantedLeases()
    {
        while (Lease?.TakeEnded(RealTime) is { } ended)
        {
            foreach (var session in ended.Sessions.Select(Sessions.Shared.Find).OfType<Session>())
                Sessions.Shared.TouchWithLongestTimeout(session, Pipeline.Now);
        }
    }

    /// <inheritdoc cref="LeaseGuard.HasLapsed"/>
    public bool LacksLease => _guard.HasLapsed;

    /// <summary>The milliseconds until the lease ends; null if the leader grants none.</summary>
    public long? LeaseLeft => Lease?.TimeLeft(RealTime);

    public Instant RealTime => Sessions.Shared.RealTime;

    private Lease? Lease => Hold.Term.Lease;

    public bool IsHeld(Client client) => client.State switch
    {
        ClientState.CreatingSession => true,
        ClientState.Open => client.Tickets == TicketState.Checking || (IsOverLimit && (client.Outstanding > 0 || !AuditHasCapacity)),
        _ => false,
    };

    private bool IsOverLimit => !AuditHasCapacity
        || Pipeline.ChangesUnderWay + _throttle.Count > _options.OutstandingLimit
        || Pipeline.OutstandingBytes + _throttle.Bytes > _options.OutstandingBytesLimit;

    /// <summary>More can be answered as soon as the client lane has room.</summary>
    public bool HasMore => Pipeline.HasMore || _throttle.HasMore;

    public bool IsNextExpiryBatchDue => _endOfFullBatch <= _database.LastProcessed;

    /// <summary>Applies what is committed, answers it, and begins the next requests.</summary>
    public void ApplyCommitted()
    {
        Pipeline.ApplyCommitted();
        Hold.OnApplied();
        _throttle.Release();
        Dismissals.CloseAnswered();
        LimitWatches();
    }

    public void OnFrame(Client client, ReadOnlySpan<byte> frame)
    {
        if (client.State == ClientState.Connected)
            _handshake.OnConnectRequest(client, frame);
        else
            OnRequest(client, frame);
    }

    /// <summary>
    /// Answers a read while other threads do the same, and nothing changes. False if the request is no read, or has to wait for a change.
    /// </summary>
    public bool TryRead(SharedReads reads, Client client, ReadOnlySpan<byte> frame, Instant now)
    {
        var reader = new JuteReader(frame);
        var header = RequestHeader.Read(ref reader);
        if (reader.Malformed || !SharedReads.MayAnswer((OpCode)header.Type) || !MayRead(client) || !reads.HasCapacity)
            return false;
        if (client.IsDismissed || !Hold.HasLease(now) || IsOverdue(client.Session!, now))
            return false;
        if (!_limiter.MayShare(client))
            return false;
        var read = new ClientRequest(client, header.Xid, (OpCode)header.Type, client.Identities, reader.Rest);
        var isAdmitted = Pipeline.Admission.Admits(read, reads.Lane);
        if (!isAdmitted || !reads.TryAnswer(read, _database, Pipeline.Watches, Pipeline.Now))
            return false;
        _limiter.OnSharedRead(reads, client, read.Op, now);
        client.Stats.OnReceived();
        client.HasRequested = true;
        reads.Lane.Stats.OnReceived(frame.Length + 4);
        return true;
    }

    /// <summary>Takes what shared reads have left behind.</summary>
    public void Settle(SharedReads reads) => reads.Settle(Sessions, _outbox.Clients.Stats, Pipeline.Now);

    // The session has nothing under way for which a read has to wait.
    private bool MayRead(Client client) =>
        client is { State: ClientState.Open, IsFull: false, Session: { Closing: false, Requests: { IsBusy: false, Throttled: 0 } } session }
        && session.Client == client && client.Tickets != TicketState.Checking && AuditHasCapacity
        && _authentication.HasEnforcedIdentity(client);

    /// <summary>The leader has answered whether the session of a reconnecting client is alive.</summary>
    /// <param name="client">The client.</param>
    /// <param name="sessionId">Its session.</param>
    /// <param name="timeout">The session's new timeout.</param>
    /// <param name="movedAt">The newest commit at the time of the answer; null if the session has ended.</param>
    public void OnRevalidated(Client client, long sessionId, int timeout, Zxid? movedAt) =>
        _handshake.OnRevalidated(client, sessionId, timeout, movedAt);

    /// <summary>
    /// Returns a session of the ensemble, and tracks it from now on; null if there is none. A follower has never heard
    /// of the sessions that its observers have kept through an election.
    /// </summary>
    public Session? Track(long id, int timeout) => Sessions.Shared.Find(id)
        ?? (_database.Sessions.ContainsKey(id) ? Sessions.Shared.Add(id, timeout, Pipeline.Now) : null);

    /// <summary>The host has checked a token of a client that logs in by Kerberos; null if it has not in time.</summary>
    public void OnTicketChecked(TicketCheck check, TicketAnswer? answer)
    {
        if (check.Client.State == ClientState.Open && !_authentication.OnTicketChecked(check, answer))
            Disconnect(check.Client);
    }

    /// <summary>
    /// The client has had time to connect and to authenticate. Closes its connection if it has a session, but no identity of an enforced
    /// scheme. Returns false while the session is being created or a ticket is checked: then it is too early to tell.
    /// </summary>
    public bool RequireIdentity(Client client)
    {
        if (client is { State: ClientState.Open, Tickets: TicketState.Checking })
            return false;
        if (client.State == ClientState.Open && !_authentication.HasEnforcedIdentity(client))
        {
            _authentication.OnRefused(client);
            Disconnect(client);
        }

        return client.State != ClientState.CreatingSession;
    }

    /// <summary>
    /// Restarts the timeout of a client's session. False if this server cannot promise that it lives.
    /// </summary>
    public bool TryRenew(Client client) => client is { State: ClientState.Open, Session: { Closing: false } session }
        && Hold.HasLease(RealTime) && TryTouch(client, session);

    /// <inheritdoc cref="ServedSessions.Touch"/>
    public void Touch(Session session) => Sessions.Touch(session, Pipeline.Now);

    /// <summary>A learner has heard from the session, and may answer its client for another timeout.</summary>
    public void TouchAt(LearnerHandler learner, Session session)
    {
        if (session.Owner == learner)
            Touch(session);
        else
            Sessions.Shared.TouchWithLongestTimeout(session, Pipeline.Now);
        learner.Lease?.OnServing(session.Id, RealTime + Math.Max(session.Timeout, session.LongestTimeout));
    }

    /// <summary>
    /// Called before this server reports active sessions to the leader. Clients that it does not read from because of the limits count as
    /// active.
    /// </summary>
    public void TouchUnread(IEnumerable<Client> clients)
    {
        if (!IsOverLimit)
            return;
        foreach (var client in clients)
        {
            if (client is { State: ClientState.Open, Session: { Closing: false } session })
                IsUnread(session);
        }
    }

    /// <summary>
    /// Clients wait for their TLS handshake. In the first minute of a leader, no session that it tracks for the ensemble expires meanwhile:
    /// after an election all clients return at once, and each session's client may be among those that wait.
    /// </summary>
    public void OnCrowd()
    {
        _began ??= Pipeline.Now;
        if (Pipeline.Now - _began.Value < MaxCrowd)
            _crowdEnds = Pipeline.Now + AfterCrowd;
    }

    /// <summary>
    /// Ends expired sessions: local ones at once, others by a transaction. A learner only closes the connections of silent clients.
    /// </summary>
    public void ExpireSessions()
    {
        _began ??= Pipeline.Now;
        while (Sessions.Local.TakeExpired(Pipeline.Now) is { } session)
        {
            if (IsExpired(session))
                OnSessionClosed(session.Id, null);
        }

        if (Sessions.Shared is TouchedSessions)
        {
            EndSilentConnections();
            return;
        }

        if (IsNextExpiryBatchDue)
            _endOfFullBatch = null;

        // Without a lease, this server may have a successor that hears from the sessions.
        if (Hold.HasLease(RealTime) && Pipeline.DiskHasFreeSpace && Pipeline.Now >= _crowdEnds)
            ExpireBatch();
    }

    private void ExpireBatch()
    {
        var reported = Pipeline.Now + -(Lease?.UnreportedTime(RealTime) ?? 0);
        var (sessions, ephemerals) = (0, 0);
        while (_endOfFullBatch is null && Sessions.Shared.TakeExpired(reported) is { } session)
        {
            if (!IsExpired(session))
                continue;
            ephemerals += _database.Tree.Owned.CountOf(session.Id);
            Pipeline.SubmitCloseSession(null, session, 0);
            if (++sessions == SessionsInBatch || ephemerals >= EphemeralsInBatch)
                _endOfFullBatch = Pipeline.Proposals.Last;
        }
    }

    /// <summary>Expires a session now; false if it does not exist or is already closing.</summary>
    public bool TryExpire(long id)
    {
        if (Sessions.Shared.Find(id) is not { Closing: false } session)
            return false;
        _outbox.Notices.Add(new Notice(NoticeKind.SessionExpired, id, session.Timeout));
        Pipeline.SubmitCloseSession(null, session, 0);
        return true;
    }

    /// <summary>Closes a connection once all earlier replies are sent.</summary>
    public void Disconnect(Client client)
    {
        Replaced.Close(client);
        if (client.State == ClientState.Closed)
            return;
        Detach(client);
        _outbox.Clients.Close(client);
    }

    /// <summary>
    /// Ends a connection whose session was resumed on another one. In an ensemble, its client learns of that after a
    /// delay: see <see cref="ReplacedConnections"/>.
    /// </summary>
    public void DisconnectReplaced(Client client)
    {
        if (client.State == ClientState.Closed)
            return;
        var inQuorum = _options.Ensemble is not null && !Hold.IsHolding;
        if (inQuorum && client is { State: ClientState.Open, Session: { IsLocal: false, Closing: false } })
        {
            Detach(client);
            Replaced.Add(client, RealTime);
        }
        else
        {
            Disconnect(client);
        }
    }

    /// <summary>The connection has closed: removes its watches, keeps its session.</summary>
    public void Detach(Client client)
    {
        client.State = ClientState.Closed;
        Pipeline.Watches.RemoveAll(client);
        Pipeline.OnClosed(client);
        _throttle.OnClosed(client);
        if (client.Session is { } session && session.Client == client)
            session.Client = null;
    }

    private void OnRequest(Client client, ReadOnlySpan<byte> frame)
    {
        var reader = new JuteReader(frame);
        var header = RequestHeader.Read(ref reader);
        if (reader.Malformed)
        {
            Disconnect(client);
            return;
        }

        if (_limiter.IsOn)
            _limiter.OnRequest(client, (OpCode)header.Type, RealTime);
        switch ((OpCode)header.Type)
        {
            case OpCode.Auth or OpCode.Sasl:
                if (!_authentication.OnRequest(client, header, reader.Rest))
                    Disconnect(client);
                return;
        }

        if (!_authentication.HasEnforcedIdentity(client))
        {
            _outbox.Clients.Reply(client, header.Xid, 0, ErrorCode.SessionClosedRequireSaslAuth);
            _authentication.OnRefused(client);
            Disconnect(client);
        }
        else if (IsRefused((OpCode)header.Type))
        {
            _outbox.Clients.Reply(client, header.Xid, -1, ErrorCode.Unimplemented);
            Disconnect(client);
        }
        else if (client.HasSessionMoved && Operations.IsChange((OpCode)header.Type))
        {
            DisconnectReplaced(client);
        }
        else if (client.Session is { Closing: false } session && TryTouch(client, session))
        {
            client.HasRequested = true;
            _throttle.Submit(client, header, reader.Rest);
        }
    }

    private bool IsRefused(OpCode op) =>
        Operations.KindOf(op) == OperationKind.Refused || (Operations.IsExtension(op) && _database.Features is null);

    private bool TryTouch(Client client, Session session)
    {
        if (IsOverdue(session, RealTime))
            Disconnect(client);
        else
            Touch(session);
        return client.State != ClientState.Closed;
    }

    // The leader may be expiring a session that was silent for its timeout. The hundredth is for clocks that differ.
    public bool IsOverdue(Session session, Instant now) => Lease is not null && Sessions.Shared is TouchedSessions
        && !session.IsLocal && now - session.ActiveAt >= session.Timeout - (session.Timeout / 100);

    // A watch that the server dropped would leave its client waiting. A closed connection tells it.
    private void LimitWatches()
    {
        var limits = _options.Memory;
        var limit = limits.Tables - Math.Min(_database.Tree.Size, limits.TreeSize);
        while (Pipeline.Watches.Size > limit && Pipeline.Watches.Largest is { } client)
        {
            _outbox.Notices.Add(new Notice(NoticeKind.TooManyWatches, client.SessionId, limit, client.Address));
            Disconnect(client);
        }
    }

    private void EndSilentConnections()
    {
        while (Sessions.Shared.TakeExpired(Pipeline.Now) is { } session)
        {
            if (session.Client is { } client && !IsUnread(session))
                Disconnect(client);
        }
    }

    // A client that the server does not read from is not silent, unless it does not accept replies either.
    private bool IsUnread(Session session) =>
        session.Client is { IsFull: false } client && IsHeld(client) && TryTouch(client, session);

    private bool IsExpired(Session session)
    {
        if (session.Closing || IsUnread(session))
            return false;
        _outbox.Notices.Add(new Notice(NoticeKind.SessionExpired, session.Id, session.Timeout));
        return true;
    }

    void ISessionEvents.OnSessionCreated(long id)
    {
        if (Sessions.Shared.Find(id) is not { } session)
            return;
        _outbox.Notices.Add(new Notice(NoticeKind.SessionCreated, id, session.Timeout, session.Client?.Address));
        if (session.Client is { State: ClientState.CreatingSession } client)
            _handshake.Complete(client);
    }

    void ISessionEvents.OnSessionLeft(Client client) => DisconnectReplaced(client);

    void ISessionEvents.OnSessionMoved(long id, Zxid move)
    {
        if (Sessions.Shared.Find(id) is not { Client: { } client } session || move <= session.MovedAt)
            return;

        // As on Apache's followers, the client may go on reading. No change of it may remain to be sent again.
        // A leader cannot tell a follower's observers apart, and would apply the new connection's timeout to this one.
        client.HasSessionMoved = true;
        if (session.Requests is not { IsBusy: false, Throttled: 0 } || _options.FollowersServeObservers
            || Hold.IsHolding)
            DisconnectReplaced(client);
    }

    void ISessionEvents.OnMaintenance(in ClientRequest request) => _maintenance.Answer(request);

    void ISessionEvents.OnSessionClosed(long id, Client? askedFor) => OnSessionClosed(id, askedFor);

    private void OnSessionClosed(long id, Client? askedFor)
    {
        if (_options.LocalSessions)
            Sessions.Ended.Add(id);
        if (Sessions.Find(id) is { } session)
        {
            Sessions.Remove(session);
            session.Closing = true;
            if (session.Client is { } client)
                Disconnect(client);
        }

        Replaced.CloseOf(id);
        if (askedFor is { State: not ClientState.Closed })
            Disconnect(askedFor);
        _outbox.Notices.Add(new Notice(NoticeKind.SessionClosed, id, 0));
    }
}
