using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Connections;

/// <summary>These parts outlive a <see cref="ClientService"/>.</summary>
/// <param name="Clients">The connections.</param>
/// <param name="Ids">The source of session ids.</param>
/// <param name="Outbox">Receives the replies.</param>
/// <param name="HandOver">Begins to hand the leadership over to a server. Returns why it cannot, or null.</param>
/// <param name="Leads">True while the server serves as the leader, or alone.</param>
/// <param name="Limiter">The rate limit.</param>
/// <param name="State">Whether the server serves.</param>
internal sealed record ClientContext(
    ClientRegistry Clients, SessionIds Ids, Outbox Outbox, Func<long, string?> HandOver, Func<bool> Leads,
    RateLimiter Limiter, ServingState State);

/// <summary>
/// Serves clients: their connections, sessions and requests. A term that inherits no connections begins with a new
/// instance, so that nothing of the closed ones remains.
/// </summary>
internal sealed class ClientService : ISessionEvents
{
    private readonly PeerOptions _options;
    private readonly Outbox _outbox;
    private readonly Handshake _handshake;
    private readonly Authentication _authentication;
    private readonly RequestThrottle _throttle;
    private readonly RateLimiter _limiter;
    private readonly LeaseGuard _guard;

    public ClientService(Database database, ClientContext context)
    {
        _options = database.Options;
        Database = database;
        _outbox = context.Outbox;
        Context = context;
        State = context.State;
        Sessions = new ServedSessions(_options.TickTime, State.Clock);
        var access = new AccessControl(_options);
        var watches = new WatchManager(_options, _outbox, context.Clients, access);
        Pipeline = new RequestPipeline(database, State, watches, _outbox, this) { Sessions = Sessions };
        _throttle = new RequestThrottle(_options, Pipeline, State, _outbox.Clients);
        _limiter = context.Limiter;
        _authentication = new Authentication(_options, access, _outbox);
        _handshake = new Handshake(database, this, context.Ids, _outbox);
        Gate = new RequestGate(_options, context, Pipeline, _throttle, _authentication);
        Expiry = new SessionExpiry(this, database, context);
        Hold = new ElectionHold(this, _throttle, context);
        _guard = new LeaseGuard(context, Hold);
        Dismissals = new Dismissals(this, database, context);
        Replaced = new ReplacedConnections(_outbox.Clients);
        Maintenance = new Maintenance(database, access, Dismissals, Expiry, context);
    }

    public Database Database { get; }

    public ClientContext Context { get; }

    public ServingState State { get; }

    public RequestGate Gate { get; }

    public SessionExpiry Expiry { get; }

    public ElectionHold Hold { get; }

    public Dismissals Dismissals { get; }

    public Maintenance Maintenance { get; }

    public ReplacedConnections Replaced { get; }

    public ServedSessions Sessions { get; }

    public RequestPipeline Pipeline { get; }

    /// <summary>True if a request that the server has read can still be answered.</summary>
    public bool HasUnanswered => State.IsHolding || (State.Serves && Pipeline.Outstanding + _throttle.Count > 0);

    /// <inheritdoc cref="LeaseGuard.HasLapsed"/>
    public bool LacksLease => State.Serves && _guard.HasLapsed;

    /// <summary>More can be done as soon as the client lane has room.</summary>
    public bool HasMore =>
        Pipeline.HasMore || _throttle.HasMore || Expiry.IsNextBatchDue || Pipeline.Watches.Removal.IsPending;

    private Instant Now => State.Clock.Real;

    /// <summary>Counts the time since the last step for what waits, and closes what has waited too long.</summary>
    public void Advance(long passed)
    {
        Pipeline.Watches.Removal.BeginStep();
        Pipeline.ContinueEvents();
        if (State.Mode == ServingMode.Closed)
            return;

        // Changes are applied in order, so all of them wait for what the oldest transaction waits for.
        var stats = _outbox.Clients.Stats;
        var lacksSync = State.Proposals.Count > 0 && State.Proposals.Synced <= Database.LastProcessed;
        var isAhead = State.Proposals.Synced < Database.LastProcessed && State.AppliesEarly;
        var reason = lacksSync && !isAhead ? WaitReason.Disk : WaitReason.Quorum;
        stats.OnWaited(State.IsHolding ? WaitReason.Election : reason, passed * Pipeline.ChangesUnderWay);
        stats.OnWaited(WaitReason.Budget, passed * Pipeline.Admission.Count);
        stats.OnWaited(WaitReason.Busy, passed * _throttle.Count);
        _guard.Advance(Now);
        Replaced.CloseDue(Now);
    }

    /// <summary>As <see cref="RequestGate.Admit"/>, on the peer's turn. Counts the client's waiting time.</summary>
    public WaitReason Admit(Client client)
    {
        if (client.Wait.Reason != WaitReason.None)
            _outbox.Clients.Stats.OnWaited(client.Wait.Reason, Now - client.Wait.Since);
        client.Wait = (Gate.Admit(client, Now), Now);
        return client.Wait.Reason;
    }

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
        if (!State.Submits)
            Disconnect(client, CloseReason.NotServing);
        else if (client.State == ClientState.Connected)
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
        if (reader.Malformed || !SharedReads.MayAnswer((OpCode)header.Type) || !reads.HasCapacity)
            return false;
        if (client is not { State: ClientState.Open, IsFull: false, Outstanding: 0 } || !_limiter.MayShare(client))
            return false;
        if (Gate.Admit(client, now) != WaitReason.None || Gate.Check(client, now) != Rejection.None)
            return false;
        var read = new ClientRequest(client, header.Xid, (OpCode)header.Type, client.Identities, reader.Rest);
        var isAdmitted = Pipeline.Admission.Admits(read, reads.Lane);
        if (!isAdmitted || !reads.TryAnswer(read, Database, Pipeline.Watches, Now))
            return false;
        _limiter.OnSharedRead(reads, client, read.Op, now);
        client.Stats.OnReceived();
        client.HasRequested = true;
        reads.Lane.Stats.OnReceived(frame.Length + 4);
        return true;
    }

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
        ?? (Database.Sessions.ContainsKey(id) ? Sessions.Shared.Add(id, timeout) : null);

    /// <summary>The host has checked a token of a client that logs in by Kerberos; null if it has not in time.</summary>
    public void OnTicketChecked(TicketCheck check, TicketAnswer? answer)
    {
        if (check.Client.State == ClientState.Open && !_authentication.OnTicketChecked(check, answer))
            Disconnect(check.Client, CloseReason.LoginFailed);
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
            Disconnect(client, CloseReason.LoginFailed);
        }

        return client.State != ClientState.CreatingSession;
    }

    /// <summary>Closes a connection once all earlier replies are sent.</summary>
    /// <inheritdoc cref="Outbox.OnClosing" path="/param"/>
    public void Disconnect(Client client, CloseReason reason, long value = 0)
    {
        Replaced.Close(client);
        if (client.State == ClientState.Closed)
            return;
        Detach(client, reason, value);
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
        var reason = client.Session is { Closing: true } ? CloseReason.SessionEnded : CloseReason.SessionMoved;
        var inQuorum = _options.Ensemble is not null && !State.IsHolding;
        if (inQuorum && client is { State: ClientState.Open, Session: { IsLocal: false, Closing: false } })
        {
            Detach(client, reason);
            Replaced.Add(client, Now);
        }
        else
        {
            Disconnect(client, reason);
        }
    }

    /// <summary>The connection has closed: ends its watches, keeps its session.</summary>
    public void Detach(Client client, CloseReason reason, long value = 0)
    {
        _outbox.OnClosing(client, reason, value);
        client.State = ClientState.Closed;
        Pipeline.Watches.OnClosed(client);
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
            Disconnect(client, CloseReason.MalformedRequest);
            return;
        }

        if (_limiter.IsOn)
            _limiter.OnRequest(client, (OpCode)header.Type, Now);
        switch ((OpCode)header.Type)
        {
            case OpCode.Auth or OpCode.Sasl:
                if (_authentication.OnRequest(client, header, reader.Rest) is { } failure)
                    Disconnect(client, failure);
                return;
        }

        var rejection = Gate.Check(client, Now);
        if (rejection == Rejection.NoIdentity)
        {
            _outbox.Clients.Reply(client, header.Xid, 0, ErrorCode.SessionClosedRequireSaslAuth);
            _authentication.OnRefused(client);
            Disconnect(client, CloseReason.LoginFailed);
        }
        else if (IsRefused((OpCode)header.Type))
        {
            _outbox.Clients.Reply(client, header.Xid, -1, ErrorCode.Unimplemented);
            Disconnect(client, CloseReason.UnknownOperation, header.Type);
        }
        else if (client.Resumption == Resumption.Abandoned && Operations.IsChange((OpCode)header.Type))
        {
            Disconnect(client, CloseReason.Abandoned);
        }
        else if (client.HasSessionMoved && Operations.IsChange((OpCode)header.Type))
        {
            DisconnectReplaced(client);
        }
        else if (rejection == Rejection.Overdue)
        {
            Disconnect(client, CloseReason.SessionOverdue);
        }
        else if (rejection == Rejection.None)
        {
            Sessions.Touch(client.Session!);
            client.HasRequested = true;
            var watched = client.WatchBytes;
            _throttle.Submit(client, header, reader.Rest);
            if (client.WatchBytes > watched)
                LimitWatches();
        }
    }

    private bool IsRefused(OpCode op) =>
        Operations.KindOf(op) == OperationKind.Refused || (Operations.IsExtension(op) && Database.Features is null);

    // A watch that the server dropped would leave its client waiting. A closed connection tells it.
    private void LimitWatches()
    {
        var watches = Pipeline.Watches;
        if (watches.Size == 0)
            return;
        if (watches.Removal.IsPending)
            watches.Removal.Continue();

        // The size falls only as rows are removed. Until then, it would close one watcher after another.
        var limit = _outbox.Memory.LimitOf(MemoryPart.Watches);
        while (watches.Size > limit && !watches.Removal.IsPending && watches.Largest is { } client)
            Disconnect(client, CloseReason.TooManyWatches, limit);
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
            || State.IsHolding)
            DisconnectReplaced(client);
    }

    void ISessionEvents.OnMaintenance(in ClientRequest request) => Maintenance.Answer(request);

    public void OnSessionClosed(long id, Client? askedFor)
    {
        if (_options.LocalSessions)
            Sessions.Ended.Add(id);
        if (Sessions.Find(id) is { } session)
        {
            Sessions.Remove(session);
            session.Closing = true;
            if (session.Client is { } client)
                Disconnect(client, CloseReason.SessionEnded);
        }

        Replaced.CloseOf(id);
        if (askedFor is { State: not ClientState.Closed })
            Disconnect(askedFor, CloseReason.SessionEnded);
        _outbox.Notices.Add(new Notice(NoticeKind.SessionClosed, id, 0));
    }
}
