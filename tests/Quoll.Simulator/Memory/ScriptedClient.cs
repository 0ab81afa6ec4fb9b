using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Simulator.Clients;
using Quoll.TestKit;

namespace Quoll.Simulator.Memory;

/// <summary>Plays a <see cref="ClientScript"/> on a simulated connection.</summary>
internal sealed class ScriptedClient : ISimClient
{
    private readonly Simulation _simulation;
    private readonly ClientScript _script;
    private readonly SimConnection _connection;
    private readonly Queue<IEnumerator<Ask>> _unsent = [];
    private Phase _phase;
    private int _sent;

    public ScriptedClient(Simulation simulation, ClientScript script)
    {
        (_simulation, _script) = (simulation, script);
        _connection = new SimConnection(simulation, simulation.Servers[script.Server], this)
        {
            ReadRate = script.ReadRate,
            Delays = new ReadDelays(script),
            WriteRate = script.WriteRate,
            SocketSize = 2_000,
        };
        _unsent.Enqueue(script.Preparation.GetEnumerator());
        _connection.Connect(Ask.Connect(script.Timeout).ToArray());
    }

    private enum Phase
    {
        Connecting,
        Open,
        Closed,
    }

    public int Replies { get; private set; }

    public int Errors { get; private set; }

    public int Events { get; private set; }

    public bool IsClosed => _phase == Phase.Closed;

    /// <summary>The server has closed the connection after the handshake. The client may not know that yet.</summary>
    public bool IsDropped => _connection is { Greeted: not null, IsClosed: true };

    public bool IsDone => IsClosed || (_unsent.Count == 0 && Replies == _sent);

    public void Work()
    {
        if (_script.Delay > 0)
            _simulation.After(_script.Delay * 1000L, Begin);
        else
            Begin();

        void Begin()
        {
            _unsent.Enqueue(_script.Work.GetEnumerator());
            FillWindow();
        }
    }

    public void Close()
    {
        _phase = Phase.Closed;
        _connection.Close();
    }

    public void OnLost(SimConnection connection) => _phase = Phase.Closed;

    public void OnFrame(byte[] frame)
    {
        var reader = new JuteReader(frame);
        if (_phase == Phase.Connecting)
        {
            _phase = Phase.Open;
            KeepPinging();
        }
        else if (ReplyHeader.Read(ref reader) is { Xid: not ReservedXid.Ping } header)
        {
            Events += header.Xid == ReservedXid.Notification ? 1 : 0;
            Replies += header.Xid == ReservedXid.Notification ? 0 : 1;
            Errors += header.Error == 0 ? 0 : 1;
        }

        FillWindow();
    }

    private void FillWindow()
    {
        while (_phase == Phase.Open && _sent - Replies < _script.Window && _unsent.TryPeek(out var asks))
        {
            if (asks.MoveNext())
                Send(asks.Current, ++_sent);
            else
                _unsent.Dequeue().Dispose();
        }
    }

    private void KeepPinging() => _simulation.After(_script.Timeout * 1000L / 3, () =>
    {
        if (IsClosed)
            return;
        Send(Ask.Ping, ReservedXid.Ping);
        KeepPinging();
    });

    private void Send(Ask ask, int xid) => _connection.Send(ask.WithXid(xid).ToArray(), _ => { }, _ => { });
}
