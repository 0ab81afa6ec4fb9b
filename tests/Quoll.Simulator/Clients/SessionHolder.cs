using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>
/// A client that only keeps a session, as the holder of a lock does. It sends pings, and stays with its server for as
/// long as the connection is open. Sometimes it is silent for about its timeout, and sometimes it dies.
/// </summary>
/// <param name="simulation">The simulation.</param>
/// <param name="timeout">The session's timeout, in milliseconds.</param>
/// <param name="moves">Sometimes it resumes its session elsewhere, without telling its server.</param>
internal sealed class SessionHolder(Simulation simulation, int timeout, bool moves = false) : ISimClient
{
    private SimConnection? _connection;
    private SimServer? _server;
    private long _session;
    private byte[] _password = new byte[16];
    private long? _waitsSince;
    private bool _open;
    private bool _stopped;

    /// <summary>The sessions that the client has had.</summary>
    public HashSet<long> Sessions { get; } = [];

    public int Timeout => timeout;

    /// <summary>The time (µs) for which the client has waited on its open connection to this server; 0 if it does not.</summary>
    public long WaitsAt(SimServer server) =>
        server == _server && _connection is { IsAlive: true } ? simulation.Now - _waitsSince ?? 0 : 0;

    public void Begin()
    {
        if (_stopped)
            return;
        if (simulation.Chance(0.02))
            Die();
        if (_connection is not { IsAlive: true } || (moves && simulation.Chance(_open ? 0.15 : 0.01)))
            Connect();
        else if (_open)
            Ping();
        simulation.After(NextPause() * 1000, Begin);
    }

    /// <summary>The client dies, and does not close its connection.</summary>
    public void Stop() => _stopped = true;

    public void OnLost(SimConnection connection)
    {
        if (connection == _connection)
            _connection = null;
    }

    public void OnFrame(byte[] frame)
    {
        _waitsSince = null;
        if (_open)
            return;
        var reader = new JuteReader(frame);
        var response = ConnectResponse.Read(ref reader);
        (_session, _password, _open) = (response.SessionId, response.Password.ToArray()!, response.Timeout > 0);
        if (_open)
            Sessions.Add(_session);
    }

    private long NextPause()
    {
        if (!_open)
            return simulation.Between(20, 300);
        return simulation.Chance(0.1)
            ? simulation.Between(timeout - 300, timeout + 300)
            : simulation.Between(timeout / 20, timeout / 3);
    }

    private void Die()
    {
        _connection?.Close();
        (_connection, _session, _password) = (null, 0, new byte[16]);
    }

    private void Ping()
    {
        _waitsSince ??= simulation.Now;
        var ping = Wire.Encode((ref writer) => writer.Write(new RequestHeader(ReservedXid.Ping, (int)OpCode.Ping)));
        _connection!.Send(ping, _ => { }, _ => { });
    }

    private void Connect()
    {
        if (moves)
            _connection?.Abandon();
        (_connection, _open, _waitsSince) = (null, false, simulation.Now);
        _server = simulation.Servers[simulation.Random.Next(simulation.Servers.Count)];
        if (_server.Peer is null)
            return;
        _connection = new SimConnection(simulation, _server, this);
        _connection.Connect(Wire.Connect(0, timeout, _session, _password));
    }
}
