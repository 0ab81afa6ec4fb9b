using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>
/// A client with several requests outstanding. If its connection breaks, it resumes its session on any server, and sets its watches again.
/// Sometimes it closes its session, abandons it, or is silent until it expires; or it connects with a session that has ended, or with a
/// wrong password.
/// </summary>
internal sealed class SimClient : ISimClient, IInterruptible
{
    private readonly int _maxOutstanding;
    private const int SetWatchesXid = -8;
    private const int HeardAgain = 2_000_000;
    private const int Timeout = 1_200_000;

    /// <summary>If clients notify each other of changes, so many of them write, and the others read.</summary>
    private const int Writers = 2;
    private readonly Simulation _simulation;
    private readonly Workload _workload;
    private readonly int _number;
    private readonly Queue<Operation> _outstanding = new();
    private readonly List<Operation> _unanswered = [];   // on earlier connections of the session
    private long _repliedAt;
    private readonly int _timeout;
    private SimConnection? _connection;
    private long _session;
    private byte[] _password = new byte[16];
    private byte[] _offered = [];
    private long _asked;
    private bool _askedAfterEnd;
    private long _askedAt;
    private long _lastZxid;
    private long _silentUntil;
    private long _lastSent;
    private int _xid;
    private bool _open;
    private bool _asksLate;
    private bool _stopped;

    public SimClient(Simulation simulation, int number)
    {
        _simulation = simulation;
        _number = number;
        _timeout = number % 3 == 0 ? 6000 : 4000;
        _maxOutstanding = simulation.Traits.SlowLines ? 40 : 6;
        _workload = new Workload(simulation.Random, number);
    }

    public List<Operation> History { get; } = [];

    /// <summary>Called when a change is acknowledged, unless the client is there to read.</summary>
    public Action<Operation> OnWritten { get; set; } = _ => { };

    /// <summary>The client sends no more changes.</summary>
    public bool OnlyReads { get; set; }

    /// <summary>The client waits longer between requests.</summary>
    public bool TakesItsTime { get; set; }

    /// <summary>There are no faults, so that each request must be answered soon.</summary>
    public bool MustBeAnswered { get; set; }

    /// <summary>A server serves the client, or the client is silent on purpose.</summary>
    public bool IsServed => _open || _simulation.Now < _silentUntil;

    private bool IsWriter => _simulation.Traits.ClientsTellEachOther && _number < Writers;

    private bool IsReader => OnlyReads || (_simulation.Traits.ClientsTellEachOther && _number >= Writers);

    /// <summary>All that the client received, in order.</summary>
    public List<Heard> Heard { get; } = [];

    /// <summary>The client's live watches.</summary>
    public WatchList Watches { get; } = new();

    public void Begin()
    {
        Connect();
        Pulse();
        Look();
    }

    public void Stop()
    {
        _stopped = true;
        _open = false;
        _connection?.Close();
        _connection = null;
    }

    /// <summary>Breaks the connection, which the server may not notice. Requests under way may still arrive.</summary>
    public void Interrupt()
    {
        if (_connection is not { } connection)
            return;
        if (_simulation.Chance(0.3))
            connection.Abandon();
        else
            connection.Close();
        OnLost(connection);
    }

    /// <summary>
    /// Another client has written a znode, and this one reads it after a sync. Sometimes it writes instead: when a deposed leader has a
    /// change on disk, it must not answer the syncs of others.
    /// </summary>
    public void OnTold(string path)
    {
        if (!IsReader || !_open || _simulation.Now < _silentUntil || _outstanding.Count + 2 > _maxOutstanding)
            return;
        if (!OnlyReads && _simulation.Chance(0.2))
            _workload.Write(Send);
        else
            Workload.SyncAndRead(path, Send);
    }

    public void OnLost(SimConnection connection)
    {
        if (connection != _connection)
            return;
        _connection = null;
        _open = false;
        _unanswered.AddRange(_outstanding);
        _outstanding.Clear();
        _simulation.After(_simulation.Chance(0.5) ? _simulation.Between(10, 500) : _simulation.Between(1_000, 50_000), Connect);
    }

    public void OnFrame(byte[] frame)
    {
        var reader = new JuteReader(frame);
        if (!_open)
        {
            OnConnected(ref reader);
            return;
        }

        var header = ReplyHeader.Read(ref reader);
        if (header.Xid == ReservedXid.Notification)
        {
            var fired = WatcherEvent.Read(ref reader);
            var path = fired.Path.ToString();
            Watches.OnEvent((EventType)fired.Type, path);
            Heard.Add(new Heard.Event((EventType)fired.Type, path, header.Zxid));
            return;
        }

        if (header.Xid == ReservedXid.Ping)
        {
            foreach (var unanswered in _outstanding)
                unanswered.IsDisowned |= header.Zxid == Wire.FarewellZxid;
            return;
        }

        if (!_outstanding.TryDequeue(out var operation) || operation.Xid != header.Xid)
        {
            _simulation.Report($"client {_number} receives the reply to {header.Xid}, but waits for [{operation}]");
            return;
        }

        operation.Returned = _repliedAt = _simulation.Now;
        operation.Error = (ErrorCode)header.Error;
        operation.Zxid = header.Zxid;
        Wire.Take(operation, ref reader);
        OnReply(operation);
    }

    private void OnConnected(ref JuteReader reader)
    {
        reader.ReadInt();
        var timeout = reader.ReadInt();
        var session = reader.ReadLong();
        var password = reader.ReadBytes().ToArray()!;
        if (timeout == 0)
        {
            if (_offered.AsSpan().SequenceEqual(_password))
                End();
            return;   // the server closes
        }

        if (_askedAfterEnd)
            _simulation.Report($"client {_number} resumes session 0x{session:x}, which it had closed");
        else if (!_offered.AsSpan().SequenceEqual(_password))
            _simulation.Report($"client {_number} resumes session 0x{session:x} with a wrong password");
        else if (_asked != 0 && session != _asked)
            _simulation.Report($"client {_number} asks for session 0x{_asked:x}, but gets 0x{session:x}");
        else if (_asked != 0)
            CheckLives(session);
        (_session, _password, _open) = (session, password, true);
        _unanswered.FindAll(each => each.Session == session).ForEach(each => each.Resumed = _connection!.Greeted);
        _unanswered.Clear();
        Heard.Add(new Heard.Connected(_asked == 0, session, _lastZxid));
        if (!Watches.IsEmpty)
            Send(new Operation(OpCode.SetWatches, ""));
        if (_asked == 0 && !OnlyReads)
            Send(new Operation(OpCode.Create, Workload.Directory) { Value = "" });
    }

    // A leader that was deposed and does not know it yet does not know which sessions have ended since.
    private void CheckLives(long session)
    {
        const long Slack = 3_000_000;
        if (_simulation.Ledger.Closed.TryGetValue(session, out var at) && at < _askedAt - Slack)
            _simulation.Report($"client {_number} resumes session 0x{session:x}, which ended {(_askedAt - at) / 1000} ms before");
    }

    private void OnReply(Operation operation)
    {
        _lastZxid = Math.Max(_lastZxid, operation.Zxid);
        Heard.Add(new Heard.Reply(operation));
        if (operation.Watch)
            Watches.OnReply(operation);
        _workload.OnReply(operation);
        if (!IsReader && operation is { Error: ErrorCode.Ok, Op: OpCode.SetData or OpCode.Create or OpCode.Delete })
            OnWritten(operation);
        switch (operation)
        {
            case { Op: OpCode.CloseSession, Error: ErrorCode.Ok }:
                _askedAfterEnd = _simulation.Chance(0.5);
                if (!_askedAfterEnd)
                    End();
                Interrupt();
                break;
            case { Error: ErrorCode.SessionExpired }:
                End();
                Interrupt();
                break;
            case { Error: ErrorCode.SessionMoved }:
                Interrupt();
                break;
        }
    }

    // Forgets the session; the next connection starts a new one.
    private void End()
    {
        (_session, _password, _askedAfterEnd) = (0, new byte[16], false);
        Watches.Clear();
        _workload.OnSessionEnded();
        Heard.Add(new Heard.Ended());
    }

    private void Connect()
    {
        if (_stopped || _connection is not null)
            return;
        var server = Choose();
        if (server.Peer is null || _simulation.Now < _silentUntil)
        {
            _simulation.After(_simulation.Between(1_000, 50_000), Connect);
            return;
        }

        _connection = new SimConnection(_simulation, server, this);
        (_asked, _askedAt, _offered) = (_session, _simulation.Now, [.. _password]);
        if (_session != 0 && !_askedAfterEnd && _simulation.Chance(0.03))
            _offered[3] ^= 1;
        _connection.Connect(Wire.Encode((ref writer) =>
        {
            writer.Write(new ConnectRequest(0, _lastZxid, _timeout, _session, _offered));
            writer.WriteBool(false);
        }));
        var connection = _connection;
        _simulation.After(Timeout, () =>
        {
            if (connection == _connection && !_open)
                Interrupt();
        });
    }

    // If clients notify each other of changes, readers prefer the leader, and writers avoid it.
    private SimServer Choose()
    {
        var leader = _simulation.Ledger.Leader();
        if (leader is not null && IsReader && _simulation.Chance(0.5))
            return leader;
        var servers = _simulation.Servers;
        var server = servers[_simulation.Random.Next(servers.Count)];
        return IsWriter && server == leader && _simulation.Chance(0.8) ? servers[_simulation.Random.Next(servers.Count)] : server;
    }

    // Disconnects from a server that is down or does not answer.
    private void Look()
    {
        if (_stopped)
            return;
        var waitsTooLong = _outstanding.TryPeek(out var oldest) && _simulation.Now - Math.Max(oldest.Invoked, _repliedAt) > Timeout;

        // A server closes a replaced connection only after a delay, which may be longer than this client waits.
        if (waitsTooLong && MustBeAnswered && _connection is { IsAlive: true, IsIdle: true, IsReplaced: false })
            _simulation.Report($"client {_number} waits for [{oldest}], though nothing is on its way and there are no faults");
        if (_connection is { IsAlive: false } || waitsTooLong)
            Interrupt();
        _simulation.After(100_000, Look);
    }

    private void Pulse()
    {
        if (_stopped)
            return;
        if (_open && _simulation.Now >= _silentUntil)
            Act();
        if (IsWriter)
            _simulation.After(_simulation.Between(50_000, 1_000_000), Pulse);
        else if (!TakesItsTime && _simulation.Chance(0.7))
            _simulation.After(_simulation.Between(500, 20_000), Pulse);
        else
            _simulation.After(_simulation.Between(10_000, 200_000), Pulse);
    }

    private void Act()
    {
        // A reader ends sessions less often: their ends and beginnings are changes, too.
        var roll = _simulation.Random.Next(IsReader ? 5000 : 1000);
        if (_asksLate)
        {
            // The session has just expired, or is about to.
            _asksLate = false;
            _workload.CreateEphemeral(Send);
        }
        else if (roll < 6)
        {
            // The end of a local session is not a transaction, so it can't be checked.
            if (!_simulation.Traits.LocalSessions && _outstanding.All(operation => operation.Op != OpCode.CloseSession))
                Send(new Operation(OpCode.CloseSession, ""));
        }
        else if (roll < 20)
        {
            // The client may reconnect before the server receives these requests.
            Ask();
            Interrupt();
        }
        else if (roll < 23)
        {
            BeSilent();
        }
        else if (roll < 25)
        {
            End();
            Interrupt();
        }
        else
        {
            Ask();
            if (_simulation.Now - _lastSent > _timeout * 300L)
                SendFrame(Wire.Encode((ref writer) => writer.Write(new RequestHeader(ReservedXid.Ping, (int)OpCode.Ping))), _ => { });
        }
    }

    private void Ask()
    {
        var max = IsWriter ? 1 : _simulation.Random.Next(1, _simulation.Traits.SlowLines && _simulation.Chance(0.05) ? 40 : 5);
        for (var count = max; count > 0 && _outstanding.Count < _maxOutstanding; count--)
        {
            if (IsReader)
                _workload.NextRead(Send);
            else if (_simulation.Traits.UsesExtensions && _simulation.Chance(0.4))
                Send(SubtreeWorkload.Next(_simulation));
            else
                _workload.Next(Send);
        }
    }

    private void BeSilent()
    {
        if (!OnlyReads && _simulation.Chance(0.5))
        {
            _asksLate = true;
            _silentUntil = _simulation.Now + (_timeout * 1000L) + _simulation.Between(-200_000, 800_000);
            return;
        }

        _silentUntil = _simulation.Now + _simulation.Between(1_000_000, 10_000_000);
        if (_simulation.Chance(0.5))
            Interrupt();
    }

    private void Send(Operation operation)
    {
        if (_outstanding.Any(before => before.Op == OpCode.CloseSession))
            return;
        (operation.Client, operation.Session, operation.Invoked) = (_number, _session, _simulation.Now);
        operation.Xid = operation.Op == OpCode.SetWatches ? SetWatchesXid : ++_xid;
        _outstanding.Enqueue(operation);
        History.Add(operation);
        SendFrame(
            operation.Op == OpCode.SetWatches ? Wire.SetWatches(operation.Xid, _lastZxid, Watches.All) : Wire.Request(operation),
            server => operation.OnTaken(server, ++_simulation.Taken));
    }

    private void SendFrame(byte[] frame, Action<SimServer> onTaken)
    {
        var session = _session;
        _lastSent = _simulation.Now;
        _connection!.Send(
            frame,
            server =>
            {
                // A server that was paused a moment ago may have lost its leader without knowing it.
                if (server.Peer!.Serves && server.PausedUntil + HeardAgain < _simulation.Now)
                    _simulation.Ledger.OnReceived(session, _timeout);
            },
            onTaken);
    }
}
