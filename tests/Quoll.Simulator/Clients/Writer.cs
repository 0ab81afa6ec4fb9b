using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>
/// A client that keeps a few changes under way, each with a value of its own. As kazoo does, it counts its requests
/// from one on each connection, and waits for as long as the connection is open.
/// </summary>
internal sealed class Writer(Simulation simulation, int number, int maxPause = 40_000) : ResumingClient
{
    private const int Timeout = 6_000;
    private const int MaxOutstanding = 4;
    private readonly Queue<Operation> _outstanding = new();
    private readonly List<Operation> _unanswered = [];
    private int _xid;
    private bool _hasFarewell;

    public List<Operation> Changes { get; } = [];

    /// <summary>The connections that a server has closed after a reply, but without a farewell.</summary>
    public List<SimConnection> Broken { get; } = [];

    /// <summary>The time (µs) for which the oldest request has waited.</summary>
    public long Waits => _outstanding.TryPeek(out var oldest) ? simulation.Now - oldest.Invoked : 0;

    public void Begin()
    {
        if (IsStopped)
            return;
        if (Connection is not { IsAlive: true })
            MoveTo(simulation.Servers[simulation.Random.Next(simulation.Servers.Count)]);
        else if (Open is not null && _outstanding.Count < MaxOutstanding)
            Send(AnyOperation());
        simulation.After(simulation.Between(200, maxPause), Begin);
    }

    /// <summary>Sends many large changes at once, if the client is connected.</summary>
    public void SendBulk(int count, int size)
    {
        for (var i = 0; i < count && Open is not null; i++)
            Send(new Operation(OpCode.SetData, "/"), size);
    }

    /// <summary>Resumes the session at a server. The one before is not told.</summary>
    public void MoveTo(SimServer server)
    {
        Connection?.Abandon();
        ConnectTo(simulation, server, Timeout);
    }

    public override void OnLost(SimConnection connection)
    {
        if (connection != Connection)
            return;
        if (_xid > _outstanding.Count && !_hasFarewell)
            Broken.Add(connection);
        Forget();
    }

    protected override void Forget()
    {
        _unanswered.AddRange(_outstanding);
        _outstanding.Clear();

        // Unless the leader logs moves, a learner can mistake an earlier connection's change for one with the same xid.
        (_xid, _hasFarewell) = (simulation.Neighbours.AllGrantLeases ? 0 : _xid, false);
        base.Forget();
    }

    protected override void OnConnected(ConnectResponse response)
    {
        _unanswered.ForEach(operation => operation.Resumed = Open?.Greeted);
        _unanswered.Clear();
    }

    protected override void OnReply(ReplyHeader header)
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
            LastZxid = Math.Max(LastZxid, header.Zxid);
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
        (operation.Client, operation.Session, operation.Xid) = (number, Session, ++_xid);
        (operation.Invoked, operation.Value) = (simulation.Now, $"c{number}-{Changes.Count}".PadRight(size));
        if (operation.IsChange)
            Changes.Add(operation);
        _outstanding.Enqueue(operation);
        Connection!.Send(Wire.Request(operation), _ => { }, server => operation.OnTaken(server, ++simulation.Taken));
    }
}
