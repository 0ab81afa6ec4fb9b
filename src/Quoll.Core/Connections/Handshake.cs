using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Connections;

/// <summary>
/// Handles the first frame of a connection, which creates a session or resumes one (<c>processConnectRequest</c>). The server refuses a
/// client by closing the connection; only for an unknown session or a wrong password does it send an answer first.
/// </summary>
internal sealed class Handshake
{
    private readonly Database _database;
    private readonly ClientService _service;
    private readonly Outbox _outbox;
    private readonly SessionIds _ids;
    private readonly SessionPasswords _passwords;
    private SessionAdmission _admission;

    public Handshake(Database database, ClientService service, SessionIds ids, Outbox outbox)
    {
        _database = database;
        _service = service;
        _ids = ids;
        _admission = new SessionAdmission(database.Options.Admission);
        _passwords = new SessionPasswords(database.Options.SessionSecret);
        _outbox = outbox;
    }

    private IChangeRoute? Route => _service.State.Route;

    private bool IsReadOnly => _service.State.IsReadOnly;

    private Instant Now => _service.State.Clock.Real;

    public void OnConnectRequest(Client client, ReadOnlySpan<byte> frame)
    {
        var reader = new JuteReader(frame);
        var request = ConnectRequest.Read(ref reader);
        if (SettingOfClickHouse(request.ProtocolVersion) is { } setting)
            _outbox.Notices.Add(new Notice(NoticeKind.HandshakeUnsupported, 0, 0, $"{client.Address} has {setting}"));

        // A request by HTTP brings identities that were checked earlier, perhaps before a reload.
        if (reader.Malformed || _service.Pipeline.Watches.Access.AreRevoked(client.Identities))
        {
            _service.Disconnect(client, reader.Malformed ? CloseReason.MalformedRequest : CloseReason.UserRevoked);
            return;
        }

        _outbox.Clients.Stats.ConnectRequests++;
        (client.HandshakeAt, client.RequestedSession) = (Now, request.SessionId);

        // A client that does not accept a read-only server must try another one, or this one later.
        client.SentReadOnlyFlag = !reader.AtEnd;
        if (IsReadOnly && !(client.SentReadOnlyFlag && reader.ReadBool()))
        {
            _service.Disconnect(client, CloseReason.ReadOnly);
            return;
        }

        // Until an epoch's first change, an Apache server answers with the epoch's start, which no transaction has.
        var epochStart = Zxid.OfEpoch(_service.State.Term.Epoch);
        if (request.LastZxidSeen > Math.Max(_database.LastProcessed.Value, epochStart.Value))
        {
            _service.Disconnect(client, CloseReason.ClientAhead, request.LastZxidSeen);
            return;
        }

        if (FullPartFor(client, isNew: request.SessionId == 0) is { } full)
        {
            _service.Disconnect(client, full);
            return;
        }

        var options = _database.Options;
        if (_admission.Options != options.Admission)
            _admission = new SessionAdmission(options.Admission);
        if (!_admission.Admits(Now, request.SessionId == 0, IsReadOnly || options.LocalSessions))
        {
            _service.Disconnect(client, CloseReason.Throttled);
            return;
        }

        var timeout = Math.Clamp(request.Timeout, options.MinSessionTimeout, options.MaxSessionTimeout);
        if (request.SessionId == 0)
            Create(client, timeout);
        else
            Reattach(client, request.SessionId, request.Password.Span, timeout);
    }

    /// <summary>
    /// Answers a client whose session was created or resumed. The timeout counts from the handshake's arrival: a
    /// learner that lags may learn that a session lives only after the leader has expired it.
    /// </summary>
    public void Complete(Client client)
    {
        var session = client.Session!;
        session.ActiveAt = client.HandshakeAt;
        if (_service.Gate.IsOverdue(session, Now))
        {
            _service.Disconnect(client, CloseReason.SessionOverdue);
            return;
        }

        client.State = ClientState.Open;
        _service.Expiry.TryRenew(client);
        Respond(client, session.Timeout, session.Id);
    }

    /// <inheritdoc cref="ClientService.OnRevalidated"/>
    public void OnRevalidated(Client client, long sessionId, int timeout, Zxid? movedAt)
    {
        if (client.State != ClientState.CreatingSession)
            return;

        // Two clients may have reconnected with the session meanwhile: the later one gets it.
        var sessions = _service.Sessions.Shared;
        if (sessions.Find(sessionId)?.Client is { } old)
            _service.DisconnectReplaced(old);
        Attach(client, movedAt is { } move ? Living(sessionId, timeout, move) : null, sessionId, timeout);
    }

    // Like Apache's server, this one ignores the version. ClickHouse then closes the connection.
    private static string? SettingOfClickHouse(int protocolVersion) => protocolVersion switch
    {
        10 => "use_compression",
        11 => "use_xid_64",
        12 => "pass_opentelemetry_tracing_context",
        _ => null,
    };

    // A shell on the server's own machine may use half of the operators' reserve. The rest is for four-letter words,
    // and for a few clients that would otherwise lose their sessions.
    private CloseReason? FullPartFor(Client client, bool isNew)
    {
        var reserve = client.IsOnLoopback ? MemoryAccount.ForOperators / 2 : 0;
        var excess = Math.Min(_outbox.Memory.ExcessOf(MemoryPart.Connections), _outbox.Memory.Overdraft);
        if (excess > reserve + (isNew ? 0 : MemoryAccount.ForOperators / 4))
            return CloseReason.ConnectionsFull;
        return isNew && _outbox.Memory.ExcessOf(MemoryPart.Sessions) >= reserve ? CloseReason.SessionsFull : null;
    }

    // Clears Closing: the leader may have refused a close from here because the session had moved to another server.
    private Session Living(long sessionId, int timeout, Zxid movedAt)
    {
        var sessions = _service.Sessions.Shared;
        var session = sessions.Find(sessionId) ?? sessions.Add(sessionId, timeout);
        (session.Closing, session.MovedAt) = (false, movedAt);
        return session;
    }

    private void Create(Client client, int timeout)
    {
        if (IsReadOnly || _database.Options.LocalSessions)
        {
            client.Session = _service.Sessions.Local.Add(NewSessionId(), timeout);
            client.Session.IsLocal = true;
            _outbox.Clients.Stats.OnOperation(OpCode.CreateSession);
            client.Session.Client = client;
            _outbox.Notices.Add(new Notice(NoticeKind.SessionCreated, client.SessionId, timeout, client.Address));
            Complete(client);
            return;
        }

        if (!_service.State.DiskHasFreeSpace)
        {
            _service.Disconnect(client, CloseReason.DiskFull);
            return;
        }

        var session = _service.Sessions.Shared.Add(NewSessionId(), timeout);
        session.Owner = Session.Here;
        session.Client = client;
        client.Session = session;
        client.State = ClientState.CreatingSession;
        _service.Pipeline.SubmitCreateSession(client, session);
        session.Requests.AddSent();
    }

    private long NewSessionId()
    {
        while (true)
        {
            var id = _ids.Next();
            if (_service.Sessions.Find(id) is null && !_database.Sessions.ContainsKey(id))
                return id;
        }
    }

    private void Reattach(Client client, long sessionId, ReadOnlySpan<byte> password, int timeout)
    {
        _outbox.Clients.Stats.ResumeRequests++;

        // Apache's server closes the old connection even if the password is wrong. But with a secret, no stranger may disconnect a client.
        var isKnown = _passwords.Matches(sessionId, password);
        var session = _service.Sessions.Find(sessionId);
        if (session?.Client is { } old)
        {
            if (isKnown)
                _service.DisconnectReplaced(old);
            else if (!_passwords.AreSecret)
                _service.Disconnect(old, CloseReason.WrongPassword);
        }

        if (!isKnown)
            Refuse(client);
        else if (IsReadOnly && _database.Sessions.ContainsKey(sessionId))
            _service.Disconnect(client, CloseReason.ReadOnly);   // it may be alive, but there is no leader to ask
        else if (session is not { IsLocal: true } && _service.State.RefusesSessions)
            _service.Disconnect(client, CloseReason.DiskFull);   // asking the leader would renew the session
        else if (session is not { IsLocal: true } && Route?.TryRevalidate(client, sessionId, timeout) == true)
            AwaitRevalidated(client, _service.Track(sessionId, timeout));
        else
            Attach(client, session, sessionId, timeout);
    }

    // From here on, requests that an observer still forwards for the session are refused.
    private static void AwaitRevalidated(Client client, Session? session)
    {
        client.State = ClientState.CreatingSession;
        session?.Owner = Session.Here;
    }

    private void Refuse(Client client)
    {
        Respond(client, 0, 0);
        _service.Disconnect(client, CloseReason.UnknownSession);
    }

    private void Attach(Client client, Session? session, long sessionId, int timeout)
    {
        if (session is null || session.Closing)
        {
            Refuse(client);
            return;
        }

        session.Owner = Session.Here;
        session.Timeout = timeout;
        session.Client = client;
        client.Session = session;
        client.Resumption = Resumption.Answered;
        _service.Sessions.Touch(session);
        _service.Pipeline.Awaited.OnAttached(session, _service.State.Proposals);
        _outbox.Notices.Add(new Notice(NoticeKind.SessionReattached, sessionId, timeout, client.Address));
        Complete(client);
    }

    private void Respond(Client client, int timeout, long sessionId)
    {
        Span<byte> password = stackalloc byte[SessionPassword.Length];
        if (sessionId != 0)
            _passwords.Write(sessionId, password);
        var writer = _outbox.Clients.BeginFrame();
        writer.WriteInt(0);
        writer.WriteInt(timeout);
        writer.WriteLong(sessionId);
        writer.WriteBytes(password);
        // Clients that did not send the flag do not expect it.
        if (client.SentReadOnlyFlag)
            writer.WriteBool(IsReadOnly);
        _outbox.Clients.EndFrame(ref writer, client);
    }
}
