using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>
/// A client that sends one kind of request again and again. It also accepts a server without a leader. There it may see changes that are
/// never committed. Once there is a leader again, servers must not refuse the client for that.
/// </summary>
/// <param name="simulation">The run.</param>
/// <param name="pause">The longest pause between two requests, in milliseconds.</param>
/// <param name="request">Writes a request with its header, for an xid.</param>
internal sealed class SimAsker(Simulation simulation, int pause, Func<int, byte[]> request) : ISimClient
{
    private const int Timeout = 1_200_000;
    private SimConnection? _connection;
    private long _lastZxid;
    private long _heardAt;
    private int _xid;
    private bool _open;
    private bool _stopped;

    /// <summary>A server serves the client.</summary>
    public bool IsServed => _open && simulation.Now - _heardAt < Timeout;

    public void Begin()
    {
        if (_stopped)
            return;
        if (_connection is null)
            Connect();
        else if (simulation.Now - _heardAt > Timeout)
            Leave(_connection);
        else if (_open)
            _connection.Send(request(++_xid), _ => { }, _ => { });
        simulation.After(simulation.Between(pause * 100, pause * 1000), Begin);
    }

    public void Stop()
    {
        _stopped = true;
        _connection?.Close();
    }

    public void OnLost(SimConnection connection)
    {
        if (connection == _connection)
            (_connection, _open) = (null, false);
    }

    public void OnFrame(byte[] frame)
    {
        _heardAt = simulation.Now;
        var reader = new JuteReader(frame);
        if (_open)
            _lastZxid = Math.Max(_lastZxid, ReplyHeader.Read(ref reader).Zxid);
        _open = true;
    }

    private void Leave(SimConnection connection)
    {
        connection.Close();
        OnLost(connection);
    }

    private void Connect()
    {
        var server = simulation.Servers[simulation.Random.Next(simulation.Servers.Count)];
        if (server.Peer is null)
            return;
        _heardAt = simulation.Now;
        _connection = new SimConnection(simulation, server, this);
        _connection.Connect(Wire.Encode((ref writer) =>
        {
            writer.Write(new ConnectRequest(0, _lastZxid, 4000, 0, new byte[16]));
            writer.WriteBool(true);
        }));

        // A client need not wait for its session before it sends a request.
        if (simulation.Chance(0.3))
            _connection.Send(request(++_xid), _ => { }, _ => { });
    }
}
