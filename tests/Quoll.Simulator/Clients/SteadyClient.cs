using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>
/// A healthy client that only reads. As Java's client does with three servers, it waits a third of its timeout for a
/// handshake and two thirds for an answer, and then tries the next server.
/// </summary>
/// <param name="simulation">The simulation.</param>
/// <param name="timeout">The timeout (ms) that it asks for.</param>
/// <param name="home">The only server that it knows; null if it knows all.</param>
internal sealed class SteadyClient(Simulation simulation, int timeout, SimServer? home) : ResumingClient
{
    private readonly int _askedTimeout = timeout;
    private int _next = simulation.Random.Next(simulation.Servers.Count);
    private long? _sentAt;
    private long _readAt;
    private int _xid;

    public SimServer? Home => home;

    /// <summary>The session timeout (ms).</summary>
    public int Timeout { get; private set; } = timeout;

    /// <summary>The znode whose existence the client reads.</summary>
    public string Path { get; init; } = "/";

    /// <summary>The zxid in the newest answer.</summary>
    public long SeenZxid => LastZxid;

    public bool HasSeenNoZnode { get; private set; }

    /// <summary>The time at which the last answered request was sent.</summary>
    public long ServedAt { get; private set; }

    /// <summary>The time (ms) for which the present request or handshake has waited.</summary>
    public long Waits => (simulation.Now - _sentAt ?? 0) / 1000;

    private bool HasTimedOut =>
        Open is null ? Waits > Timeout / 3 : (simulation.Now - ServedAt) / 1000 > Timeout * 2 / 3;

    public void Begin()
    {
        if (IsStopped)
            return;
        if (Connection is not { IsAlive: true } || HasTimedOut)
            Connect();
        else if (_sentAt is null && simulation.Now >= _readAt)
            Read();
        simulation.After(simulation.Between(50_000, 150_000), Begin);
    }

    public override string ToString() =>
        $"session 0x{Session:x} ({Timeout} ms, knows {(home is null ? "all" : $"only {home.Id}")})";

    protected override void OnConnected(ConnectResponse response)
    {
        if (response.Timeout <= 0)
            return;
        (Timeout, ServedAt) = (response.Timeout, _sentAt!.Value);
        simulation.Say($"{this} is connected to {Open!.Server}");
        Read();
    }

    protected override void OnReply(ReplyHeader header)
    {
        if (header.Xid != _xid || (ErrorCode)header.Error is not (ErrorCode.Ok or ErrorCode.NoNode))
            return;
        HasSeenNoZnode |= (ErrorCode)header.Error == ErrorCode.NoNode;
        (ServedAt, _sentAt, LastZxid) = (_sentAt!.Value, null, header.Zxid);
        _readAt = simulation.Now + simulation.Between(100_000, 1_000_000);
    }

    private void Read()
    {
        _sentAt = simulation.Now;
        Open!.Send(Wire.Request(new Operation(OpCode.Exists, Path) { Xid = ++_xid }), _ => { }, _ => { });
    }

    private void Connect()
    {
        Connection?.Close();
        _sentAt = simulation.Now;
        ConnectTo(simulation, home ?? simulation.Servers[_next++ % simulation.Servers.Count], _askedTimeout);
    }
}
