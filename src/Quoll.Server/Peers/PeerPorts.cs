using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Hosting;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Quoll.Server.Ports;
using Quoll.Server.Tls;

namespace Quoll.Server.Peers;

/// <summary>
/// This server's ports for other servers: one for elections, one on which a leader serves its learners, and, if configured, one on which a
/// follower serves observers.
/// </summary>
internal sealed class PeerPorts : IAsyncDisposable
{
    /// <summary>
    /// How often the peer learns the time within <c>leaderTimeout</c>, at least: it must send pings, and notice that another server sends
    /// none, also while nothing else happens.
    /// </summary>
    private const int BeatsInTimeout = 8;

    private readonly PeerConnections _connections;
    private readonly IElectionPort _election;
    private readonly Timer _beat;
    private readonly int _beatInterval;

    public PeerPorts(
        ServerConfig config, PeerLoop loop, ServerFiles files, ConnectionSecurity? security, ILoggerFactory loggers,
        Func<Socket, SocketConnection> wrap, Action<EnsembleConfig> onConfigChanged)
    {
        var logger = new RepeatLimit(loggers.CreateLogger("Quoll.Server.Peers"), () => PeerLoop.Now);
        _connections = new PeerConnections(config, new MemberList(config.Quorum), security, wrap, logger);
        _election = config.Quorum.ElectionAlg == ElectionAlgorithm.Basic
            ? new ElectionDatagrams(config.Quorum, loop, _connections.Dialer.Names, logger)
            : new ElectionPort(config.Quorum, loop, _connections, logger);
        _beat = new Timer(_ => loop.Post(_ => { }));
        _beatInterval = config.Peer.LeaderTimeout / BeatsInTimeout;
        var sender = new HistorySender(files, config.Limits.MaxTxn, logger);
        Links = new PeerLinks(config, loop, _election, _connections, sender, logger)
        {
            OnConfigChanged = onConfigChanged,
        };
    }

    public PeerLinks Links { get; }

    /// <summary>The function that serves the connections of a TCP port for other servers.</summary>
    public ConnectionDelegate ServerOf(PortKind kind) => Accepted(kind switch
    {
        PortKind.Quorum => Links.OnConnectedAsync,
        PortKind.Observers => Links.OnObserverConnectedAsync,
        _ => ((ElectionPort)_election).OnConnectedAsync,
    });

    /// <inheritdoc cref="PeerConnections.Counts"/>
    public (int WithTls, int WithoutTls)? ConnectionCounts => _connections.Counts;

    /// <summary>Starts to connect to the other servers.</summary>
    public void Start(IEnumerable<Port> ports)
    {
        // The native program sorts the names of all methods for its first stack trace, in 20 ms. A socket's error has
        // one, so that would happen during the first election.
        _ = Task.Run(() => Environment.StackTrace);
        if (_election is ElectionDatagrams datagrams)
        {
            foreach (var port in ports.Where(port => !port.IsTcp))
                datagrams.Open(port.Address, port.Number);
        }

        _connections.Reported.OwnPorts = [.. ports.Where(port => port.Kind == PortKind.Elections)];
        _election.Start();
        if (_beatInterval > 0)
            _beat.Change(_beatInterval, _beatInterval);
    }

    public async ValueTask DisposeAsync()
    {
        await _beat.DisposeAsync();
        await _election.DisposeAsync();
        Links.Files.Stop();
        Links.AbortAll();
    }

    private ConnectionDelegate Accepted(Func<ConnectionContext, Task> serve) =>
        connection => _connections.ServeAsync(connection, serve);
}
