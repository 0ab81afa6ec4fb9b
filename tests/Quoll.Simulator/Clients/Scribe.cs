using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>A client that creates one znode after the other on one server, and knows which of them were acknowledged.</summary>
/// <param name="simulation">The simulation.</param>
/// <param name="server">The server that the client uses.</param>
/// <param name="name">The beginning of the znodes' names.</param>
/// <param name="rest">The time (µs) from an answer to the next request.</param>
internal sealed class Scribe(Simulation simulation, SimServer server, string name, int rest = 0) : ISimClient
{
    private static readonly byte[] OpenAcl = Wire.Encode((ref writer) => writer.Write(new Acl(31, new Id("world"u8, "anyone"u8))));
    private readonly List<string> _acknowledged = [];
    private SimConnection? _connection;
    private bool _open;
    private bool _stopped;
    private int _xid;

    /// <summary>The paths of the znodes that exist for certain.</summary>
    public IReadOnlyList<string> Acknowledged => _acknowledged;

    /// <summary>False for a client that only has sessions.</summary>
    public bool Writes { get; init; } = true;

    /// <summary>Receives the path of each new znode, and the zxid of the reply.</summary>
    public Action<string, long> OnAcknowledged { get; init; } = (_, _) => { };

    public void Begin()
    {
        if (_stopped)
            return;
        if (_connection is not { IsAlive: true })
            Connect();
        simulation.After(50_000, Begin);
    }

    public void Stop()
    {
        _stopped = true;
        _connection?.Close();
    }

    public void OnLost(SimConnection connection)
    {
        if (connection == _connection)
            _connection = null;
    }

    public void OnFrame(byte[] frame)
    {
        if (_open)
        {
            var reader = new JuteReader(frame);
            var header = ReplyHeader.Read(ref reader);
            if (header.Error == 0 && header.Xid == _xid)
            {
                _acknowledged.Add(PathOf(_xid));
                OnAcknowledged(PathOf(_xid), header.Zxid);
            }
        }

        _open = true;
        if (rest == 0)
            Continue();
        else
            simulation.After(rest, Continue);
    }

    private void Continue()
    {
        if (!_stopped && Writes && _open)
            Create(PathOf(++_xid));
    }

    // The dot ends the name, also in a file.
    private string PathOf(int number) => $"/{name}-{number}.";

    private void Connect()
    {
        if (server.Peer is not { Serves: true })
            return;
        _open = false;
        _connection = new SimConnection(simulation, server, this);
        _connection.Connect(Wire.Connect(0, 4000, 0, new byte[16]));
    }

    private void Create(string path) => _connection?.Send(
        Wire.Encode((ref writer) =>
        {
            writer.Write(new RequestHeader(_xid, (int)OpCode.Create));
            writer.Write(new CreateRequest(System.Text.Encoding.UTF8.GetBytes(path), "x"u8, new JuteVector<Acl>(1, OpenAcl), 0));
        }),
        _ => { },
        _ => { });
}
