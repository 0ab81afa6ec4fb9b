using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>
/// A client that keeps a few changes under way, each with a value of its own. As kazoo does, it counts its requests
/// from one on each connection, and waits for as long as the connection is open.
/// </summary>
internal sealed class Writer(Simulation simulation, int number, int maxPause = 40_000) : ISimClient
{
    private const int Timeout = 6_000;
    private const int MaxOutstanding = 4;
    private readonly Queue<Operation> _outstanding = new();
    private readonly List<Operation> _unanswered = [];
    private SimConnection? _connection;
    private long _session;
    private byte[] _password = new byte[16];
    private long _lastZxid;
    private int _xid;
    private bool _hasFarewell;
    private bool _stopped;

    public List<Operation> Changes { get; } = [];

    /// <summary>The connection, once it has a session; otherwise null.</summary>
    public SimConnection? Open { get; private set; }

    /// <summary>The connections that a server has closed after a reply, but without a farewell.</summary>
    public List<SimConnection> Broken { get; } = [];

    /// <summary>The time (µs) for which the oldest request has waited.</summary>
    public long Waits => _outstanding.TryPeek(out var oldest) ? simulation.Now - oldest.Invoked : 0;

    public void Begin()
    {
        if (_stopped)
            return;
        if (_connection is not { IsAlive: true })
            MoveTo(simulation.Servers[simulation.Random.Next(simulation.Servers.Count)]);
        else if (Open is not null && _outstanding.Count < MaxOutstanding)
            Send(AnyOperation());
        simulation.After(simulation.Between(200, maxPause), Begin);
    }

    public void Stop() => _stopped = true;

    /// <summary>Sends many large changes at once, if the client is connected.</summary>
    public void SendBulk(int count, int size)
    {
        for (var i = 0; i < count && Open is not null; i++)
            Send(new Operation(OpCode.SetData, "/"), size);
    }

    /// <summary>Resumes the session at a server. The one before is not told.</summary>
    public void MoveTo(SimServer server)
    {
        _connection?.Abandon();
        Forget();
        if (server.Peer is null)
            return;
        _connection = new SimConnection(simulation, server, this);
        _connection.Connect(Wire.Connect(_lastZxid, Timeout, _session, _password));
    }

    public void OnLost(SimConnection connection)
    {
        if (connection != _connection)
            return;
        if (_xid > _outstanding.Count && !_hasFarewell)
            Broken.Add(connection);
        Forget();
    }

    public void OnFrame(byte[] frame)
    {
        var reader = new JuteReader(frame);
        if (Open is null)
            OnConnected(ConnectResponse.Read(ref reader));
        else
            OnReply(ReplyHeader.Read(ref reader));
    }

    private void Forget()
    {
        _unanswered.AddRange(_outstanding);
        _outstanding.Clear();
        (_connection, Open, _xid, _hasFarewell) = (null, null, 0, false);
    }

    private void OnConnected(ConnectResponse response)
    {
        (_session, _password) = (response.SessionId, response.Password.ToArray()!);
        Open = response.Timeout > 0 ? _connection : null;
        _unanswered.ForEach(operation => operation.Resumed = Open?.Greeted);
        _unanswered.Clear();
    }

    private void OnReply(ReplyHeader header)
    {
        if (header is { Xid: ReservedXid.Ping, Zxid: Wire.FarewellZxid })
        {
            _hasFarewell = true;
            foreach (var unanswered in _outstanding)
                unanswered.IsDisowned = true;
        }
        else if (_outstanding.TryDequeue(out var operation) && operation.Xid == header.Xid)
        {
            (operation.Returned, operation.Zxid, operation.Error) =
                (simulation.Now, header.Zxid, (ErrorCode)header.Error);
            _lastZxid = Math.Max(_lastZxid, header.Zxid);
        }
        else
        {
            simulation.Report($"client {number} receives the reply to {header.Xid}, but waits for [{operation}]");
        }
    }

    private Operation AnyOperation() => simulation.Random.Next(200) switch
    {
        0 => new Operation(OpCode.Create, "/e-") { Ephemeral = true, Sequential = true },
        < 20 => new Operation(OpCode.Sync, "/"),
        _ => new Operation(OpCode.SetData, "/"),
    };

    private void Send(Operation operation, int size = 0)
    {
        (operation.Client, operation.Session, operation.Xid) = (number, _session, ++_xid);
        (operation.Invoked, operation.Value) = (simulation.Now, $"c{number}-{Changes.Count}".PadRight(size));
        if (operation.IsChange)
            Changes.Add(operation);
        _outstanding.Enqueue(operation);
        _connection!.Send(Wire.Request(operation), _ => { }, server => operation.OnTaken(server, ++simulation.Taken));
    }
}
