using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Connections;

/// <summary>Renews the sessions of active clients, and ends those of silent ones.</summary>
internal sealed class SessionExpiry(ClientService service, Database database, ClientContext context)
{
    /// <summary>The time (ms) after the begin of a role in which clients may return and wait.</summary>
    private const int MaxCrowd = 60_000;

    /// <summary>The time (ms) without expiries after the crowd here: clients may still wait at other servers.</summary>
    private const int AfterCrowd = 3_000;

    /// <summary>
    /// A leader closes expired sessions in batches, and begins the next when the last is applied. A step that closed
    /// thousands would keep it silent for so long that its followers elect another leader.
    /// </summary>
    private const int SessionsInBatch = 256;

    /// <summary>A batch also ends with the session that brings it to this number of ephemeral znodes.</summary>
    private const int EphemeralsInBatch = 4096;

    private readonly ServingState _state = context.State;
    private readonly PeerClock _clock = context.State.Clock;
    private readonly ServedSessions _sessions = service.Sessions;
    private SessionTime _began;
    private SessionTime _crowdEnds;
    private Zxid? _endOfFullBatch;

    public bool IsNextBatchDue => _state.Serves && _endOfFullBatch <= database.LastProcessed;

    /// <summary>A term begins in which another server, or none, expires the sessions.</summary>
    public void BeginLearning() => BeginTerm(new TouchedSessions(database.Options.TickTime, _clock));

    /// <summary>This server leads. Every session gets its full timeout after the earlier leaders' leases.</summary>
    public void BeginLeading(Term term, SessionTime earlierLeasesEnd)
    {
        var sessions = new SessionTracker(database.Options.TickTime, _clock)
        {
            EarliestStart = earlierLeasesEnd,
            KeepsPromises = term.Lease is not null,
        };
        BeginTerm(sessions);
        foreach (var (id, timeout) in database.Sessions)
        {
            var session = sessions.Find(id) ?? sessions.Add(id, timeout);
            session.LongestTimeout = Math.Max(timeout, session.Timeout);
            sessions.TouchWithLongestTimeout(session);
        }

        // An Apache snapshot may have ephemerals without their session. They are removed after the shortest timeout.
        foreach (var id in database.Tree.Owned.Sessions.Where(id => sessions.Find(id) is null && id >> 56 != -1))
            sessions.Add(id, database.Options.MinSessionTimeout);
    }

    /// <summary>Restarts the timeout of a client's session. False if the server cannot promise that it lives.</summary>
    /// <remarks>A connection that its session has left is probably abandoned, so only its requests count.</remarks>
    public bool TryRenew(Client client) => client is { State: ClientState.Open, Session: { Closing: false } session }
        && !client.HasSessionMoved && _state.HasLease(_clock.Real) && TryTouch(client, session);

    /// <summary>A learner has heard from the session, and may answer its client for another timeout.</summary>
    public void TouchAt(LearnerHandler learner, Session session)
    {
        if (session.Owner == learner)
            _sessions.Touch(session);
        else
            _sessions.Shared.TouchWithLongestTimeout(session);
        learner.Lease?.OnServing(session.Id, _clock.Real + Math.Max(session.Timeout, session.LongestTimeout));
    }

    /// <summary>Before a report to the leader: clients that the limits keep unread count as active.</summary>
    public void RenewUnread()
    {
        if (!service.Gate.IsOverLimit && !service.Pipeline.Admission.IsAwaited)
            return;
        foreach (var client in context.Clients.All)
        {
            if (client is { State: ClientState.Open, Session: { Closing: false } session })
                TryRenewUnread(session);
        }
    }

    /// <summary>
    /// Clients wait for their TLS handshake. In the first minute of a leader, no session of the ensemble expires
    /// meanwhile: after an election all clients return at once, and each session's client may be among those that wait.
    /// </summary>
    public void OnCrowd()
    {
        if (_clock.Session - _began < MaxCrowd)
            _crowdEnds = _clock.Session + AfterCrowd;
    }

    /// <summary>
    /// Ends expired sessions: local ones at once, others by a transaction. A learner only closes their connections.
    /// </summary>
    public void Advance()
    {
        while (_state.Term.Lease?.TakeEnded(_clock.Real) is { } ended)
        {
            foreach (var session in ended.Sessions.Select(_sessions.Shared.Find).OfType<Session>())
                _sessions.Shared.TouchWithLongestTimeout(session);
        }

        while (_sessions.Local.TakeExpired(_clock.Session) is { } session)
        {
            if (ConfirmExpiry(session))
                service.OnSessionClosed(session.Id, null);
        }

        if (_sessions.Shared is TouchedSessions)
            EndSilentConnections();
        else
            ExpireBatch();
    }

    /// <summary>Expires a session now; false if it does not exist or is already closing.</summary>
    public bool TryExpire(long id)
    {
        if (_sessions.Shared.Find(id) is { Closing: false } session)
            context.Outbox.Notices.Add(new Notice(NoticeKind.SessionExpired, id, session.Timeout));
        return TryClose(id);
    }

    /// <summary>Like <see cref="TryExpire"/>, but reports no expiry.</summary>
    public bool TryClose(long id)
    {
        if (_sessions.Shared.Find(id) is not { Closing: false } session)
            return false;
        service.Pipeline.SubmitCloseSession(null, session, 0);
        return true;
    }

    private void BeginTerm(SessionTracker sessions)
    {
        _sessions.BeginTerm(sessions);
        (_began, _crowdEnds, _endOfFullBatch) = (_clock.Session, _clock.Session, null);
    }

    private void ExpireBatch()
    {
        if (IsNextBatchDue)
            _endOfFullBatch = null;

        // Without a lease, this server may have a successor that hears from the sessions.
        if (!_state.HasLease(_clock.Real) || !_state.DiskHasFreeSpace || _crowdEnds - _clock.Session > 0)
            return;
        var reported = _clock.Session + -(_state.Term.Lease?.UnreportedTime(_clock.Real) ?? 0);
        var (sessions, ephemerals) = (0, 0);
        while (_endOfFullBatch is null && _sessions.Shared.TakeExpired(reported) is { } session)
        {
            if (!ConfirmExpiry(session))
                continue;
            ephemerals += database.Tree.Owned.CountOf(session.Id);
            service.Pipeline.SubmitCloseSession(null, session, 0);
            if (++sessions == SessionsInBatch || ephemerals >= EphemeralsInBatch)
                _endOfFullBatch = _state.Proposals.Last;
        }
    }

    private void EndSilentConnections()
    {
        while (_sessions.Shared.TakeExpired(_clock.Session) is { } session)
        {
            if (session.Client is { } client && !TryRenewUnread(session))
                service.Disconnect(client, CloseReason.SessionOverdue);
        }
    }

    private bool TryTouch(Client client, Session session)
    {
        if (service.Gate.IsOverdue(session, _clock.Real))
            service.Disconnect(client, CloseReason.SessionOverdue);
        else
            _sessions.Touch(session);
        return client.State != ClientState.Closed;
    }

    // A client that the server does not read from is not silent, unless it does not accept replies either.
    private bool TryRenewUnread(Session session) => session.Client is { IsFull: false } client
        && service.Gate.WaitOf(client) != WaitReason.None && TryTouch(client, session);

    private bool ConfirmExpiry(Session session)
    {
        if (session.Closing || TryRenewUnread(session))
            return false;
        context.Outbox.Notices.Add(new Notice(NoticeKind.SessionExpired, session.Id, session.Timeout));
        return true;
    }
}
