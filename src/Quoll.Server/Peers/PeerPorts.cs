using System.Net;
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

    private readonly QuorumSettings _settings;
    private readonly ILogger _logger;
    private readonly PeerConnections _connections;
    private readonly IElectionPort _election;
    private readonly Timer _beat;
    private readonly int _beatInterval;
    private volatile Member _self;

    public PeerPorts(
        ServerConfig config, PeerLoop loop, ServerFiles files, ConnectionSecurity? security, ILoggerFactory loggers,
        Action<EnsembleConfig> onConfigChanged)
    {
        _logger = new RepeatLimit(loggers.CreateLogger("Quoll.Server.Peers"), () => PeerLoop.Now);
        _settings = config.Quorum;
        _self = _settings.Self;
        if (MyIdFile.LineOfThisMachine(_settings) is { } other)
            _logger.MyIdOfAnotherMachine(_self.Id, other.Id, other.Addresses[0].Host, _self.Addresses[0].Host);
        _connections = new PeerConnections(config, new MemberList(config.Quorum), security, _logger);
        _connections.TryOutLogin();
        _election = _settings.ElectionAlg == ElectionAlgorithm.Basic
            ? new ElectionDatagrams(_settings, loop, _connections.Names, _logger)
            : new ElectionPort(_settings, loop, _connections, _logger);
        _beat = new Timer(_ => loop.Post(_ => { }));
        _beatInterval = config.Peer.LeaderTimeout / BeatsInTimeout;
        var sender = new HistorySender(files, config.Limits.MaxTxn, _logger);
        Links = new PeerLinks(config, loop, _election, _connections, sender, _logger)
        {
            OnConfigChanged = onConfigChanged,
        };
    }

    public PeerLinks Links { get; }

    /// <summary>The ports, at each of this server's addresses in the list.</summary>
    public IEnumerable<Port> All
    {
        get
        {
            foreach (var address in _self.Addresses)
            {
                var at = AddressOf(address.Host);
                yield return new Port("quorum", at, address.QuorumPort, Accepted(Links.OnConnectedAsync));
                if (_election is ElectionPort port)
                    yield return new Port("elections", at, address.ElectionPort, Accepted(port.OnConnectedAsync));
            }

            // The port for observers is the same at all addresses, and the list may repeat an address.
            if (_settings.ObserverMasterPort == 0 || _self.IsObserver)
                yield break;
            foreach (var host in HostsForObservers())
                yield return new Port("observers", AddressOf(host), _settings.ObserverMasterPort, Accepted(Links.OnObserverConnectedAsync));
        }
    }

    /// <summary>This server has another line in the list: <see cref="All"/> returns the ports of that one.</summary>
    public void Move(Member self) => _self = self;

    /// <inheritdoc cref="PeerConnections.Counts"/>
    public (int WithTls, int WithoutTls)? ConnectionCounts => _connections.Counts;

    /// <summary>Starts to connect to the other servers.</summary>
    public void Start()
    {
        // The native program sorts the names of all methods for its first stack trace, in 20 ms. A socket's error has
        // one, so that would happen during the first election.
        _ = Task.Run(() => Environment.StackTrace);
        if (_election is ElectionDatagrams datagrams)
        {
            foreach (var address in _self.Addresses)
                datagrams.Open(AddressOf(address.Host), address.QuorumPort);
        }

        _election.Start();
        if (_beatInterval > 0)
            _beat.Change(_beatInterval, _beatInterval);
    }

    public async ValueTask DisposeAsync()
    {
        await _beat.DisposeAsync();
        await _election.DisposeAsync();
        Links.AbortAll();
        _connections.Dispose();
    }

    private Func<ConnectionContext, Task> Accepted(Func<ConnectionContext, Task> serve) =>
        connection => _connections.ServeAsync(connection, serve);

    private IEnumerable<string> HostsForObservers()
    {
        var hosts = _self.Addresses.Select(address => address.Host).Distinct();
        return _settings.ListenOnAllAddresses ? hosts.Take(1) : hosts;
    }

    /// <summary>The address to listen on for other servers; null for every address.</summary>
    private IPAddress? AddressOf(string host)
    {
        if (!KeyKinds.TryReadAddress(host, out var address))
            _logger.OwnAddressUnknown(host);
        if (_settings.ListenOnAllAddresses || address is null || !KnownAddresses.IsHidden(address, OtherMachines()))
            return _settings.ListenOnAllAddresses ? null : address;
        _logger.OwnAddressIsLoopback(host, address.ToString());
        return null;
    }

    private IEnumerable<IPAddress?> OtherMachines()
    {
        foreach (var other in _connections.Members.Members.Values.Where(member => member.Id != _settings.ServerId)
            .SelectMany(member => member.Addresses))
        {
            if (!KeyKinds.TryReadAddress(other.Host, out var address))
                yield return null;
            else if (address is not null)
                yield return address;
        }
    }
}
