using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>A client that opens a session, creates an ephemeral znode, and dies without closing the session.</summary>
internal sealed class DyingClient : ISimClient
{
    public const int Timeout = 4_000;

    private readonly SimConnection _connection;

    public DyingClient(Simulation simulation, SimServer server)
    {
        _connection = new SimConnection(simulation, server, this);
        _connection.Connect(Wire.Connect(0, Timeout, 0, new byte[16]));
    }

    /// <summary>0 until the server has answered.</summary>
    public long Session { get; private set; }

    public string Path => $"/lock-{Session:x}";

    public bool IsDead { get; private set; }

    public void OnLost(SimConnection connection) => IsDead = true;

    public void OnFrame(byte[] frame)
    {
        if (Session != 0)
        {
            IsDead = true;
            _connection.Close();
            return;
        }

        var reader = new JuteReader(frame);
        Session = ConnectResponse.Read(ref reader).SessionId;
        var create = new Operation(OpCode.Create, Path) { Ephemeral = true, Xid = 1 };
        _connection.Send(Wire.Request(create), _ => { }, _ => { });
    }
}
