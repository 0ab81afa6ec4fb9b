using System.Net;
using Microsoft.AspNetCore.Connections;
using Quoll.Core.Quorum;
using Quoll.Protocol.Platform;
using Quoll.Server.Clients;
using Quoll.Server.Config;
using Quoll.Server.Epoll;
using Quoll.Server.Loop;
using Quoll.Server.Peers;
using Quoll.Server.Ports;
using Quoll.Server.Status;
using Quoll.Server.Tls;

namespace Quoll.Server.Host;

/// <summary>A server's ports for clients and for other servers, which follow its line in the ensemble.</summary>
internal sealed class Network : IDisposable
{
    private const int DefaultBacklog = 512;

    private readonly ServerContext _context;
    private readonly PeerLoop _loop;
    private readonly Certificates _certificates;
    private readonly ServerPorts _open;

    /// <summary>Null if Kestrel serves the ports for clients.</summary>
    private readonly EpollSockets? _epoll;

    /// <summary>Null for a standalone server.</summary>
    private readonly (PeerPorts Ports, LocalMembers Members, RejoinWatch Rejoin)? _ensemble;

    /// <param name="context">The server.</param>
    /// <param name="peer">Its peer.</param>
    /// <param name="certificates">Its certificates.</param>
    /// <param name="written">The version of the members in the configuration file.</param>
    public Network(ServerContext context, RunningPeer peer, Certificates certificates, long written)
    {
        (_context, _loop, _certificates) = (context, peer.Loop, certificates);
        var config = context.Config;
        if (config.Quorum.Ensemble is not null)
        {
            var members = new LocalMembers(config, written, MoveAsync, context.Logger);
            var onChanged = (Action<EnsembleConfig>)context.OnMembersChanged + members.Take;
            var ports = new PeerPorts(config, _loop, peer.Files, certificates.ForPeers, context.Loggers, onChanged);
            _loop.Links = ports.Links;
            _ensemble = (ports, members, new RejoinWatch(peer.Directory.Snapshots, _loop));
        }

        var measured = new MeasuredParts(
            peer.Directory, certificates, () => _loop.SerialPercent, () => _ensemble?.Ports.ConnectionCounts);
        Metrics = new ServerMetrics(context.Current, context.Counters, measured);
        var words = new FourLetterWords(context.Current, context.Counters, peer.Directory, () => EndPoints, Metrics);
        Clients = new ClientListener(() => context.Config, _loop, words, context.Refusals, certificates.ForClients);
        if (config.Listen.UsesEpoll && Libc.HasEpoll)
        {
            _epoll = new EpollSockets(_loop, ThreadsFor(config), Backlog, context.Logger);
            _loop.Helper = _epoll.Wake;
        }

        _open = new ServerPorts(ServerOf, Sockets(), context.Loggers);
    }

    public ClientListener Clients { get; }

    public ServerMetrics Metrics { get; }

    /// <summary>The addresses and ports for clients, the plain port first; known once they are open.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints { get; private set; } = [];

    /// <summary>
    /// The number of threads that wait for sockets. More would answer more reads, but changes would go from one thread
    /// to the next. TLS takes longer than the rest of a request, and any core can do it.
    /// </summary>
    public static int ThreadsFor(ServerConfig config) => config.Listen.Threads > 0
        ? config.Listen.Threads
        : Math.Max(1, Environment.ProcessorCount / (config.Tls.ForClients ? 1 : 2));

    /// <exception cref="IOException">A port can't be opened.</exception>
    public async Task OpenAsync(List<Port> ports)
    {
        await _open.OpenAsync(ports.FindAll(port => port.IsTcp));
        EndPoints = [.. ports.Where(port => port.IsForClients).Select(_open.EndPointOf)];
        _ensemble?.Ports.Start(ports);
    }

    public void Tick()
    {
        Clients.AbortLingeringConnections();
        _ensemble?.Rejoin.Look();
    }

    /// <summary>Answers the clients, hands over, and closes all connections and ports.</summary>
    public async Task CloseAsync()
    {
        Clients.RefuseNew();
        await Departure.LeaveAsync(_loop);
        if (_ensemble is var (ports, members, _))
        {
            await ports.DisposeAsync();
            await members.StopAsync();
        }

        await Departure.UntilClientsHaveLeftAsync(_loop);
        Clients.AbortAll();
        await _open.CloseAsync();
    }

    public void Dispose()
    {
        _open.Dispose();
        _epoll?.Dispose();
    }

    private int Backlog => _context.Config.Listen.Backlog is > 0 and var given ? given : DefaultBacklog;

    private PortPlan Plan => new(_context.Current(), _context.Logger);

    // A change of the ensemble has given this server another line.
    private async Task MoveAsync(Member self)
    {
        _context.OnMoved(self);
        _certificates.ForPeers?.Stores.HostNames = [.. self.Addresses.Select(address => address.Host)];
        var ports = Plan.For(self);
        await _open.ChangeAsync(ports.FindAll(port => port.IsTcp));
        EndPoints = [.. ports.Where(port => port.IsForClients).Select(_open.EndPointOf)];
    }

    private ConnectionDelegate ServerOf(PortKind kind) => kind switch
    {
        PortKind.Clients => Clients.OnConnectedAsync,
        PortKind.SecureClients => Clients.OnSecureConnectedAsync,
        _ => _ensemble!.Value.Ports.ServerOf(kind),
    };

    private IConnectionListenerFactory Kestrel(int unsentBytes) => KestrelSockets.Create(_context.Loggers, options =>
    {
        options.UnsafePreferInlineScheduling = true;
        options.MaxReadBufferSize = Math.Clamp(unsentBytes, 16 * 1024, 256 * 1024);
        options.MaxWriteBufferSize = unsentBytes;
        options.Backlog = Backlog;
    });

    // A flush to a client ends only when the socket has all bytes, so that waiting replies count in their budget.
    private IConnectionListenerFactory TransportOf(int port)
    {
        var config = _context.Config;
        return port == config.Listen.Port || port == config.Tls.Port ? _epoll ?? Kestrel(2) : Kestrel(1024 * 1024);
    }

    private IConnectionListenerFactory Sockets()
    {
        var sockets = new SocketsByPort(TransportOf);
        var maxFiles = OpenFiles.Count().Max;
        int[] forClients = [.. Plan.ForClients().Select(port => port.Number)];
        return maxFiles < 0 ? sockets : new DescriptorReserve(sockets, forClients, maxFiles, () =>
        {
            _context.Counters.ConnectionsRejected++;
            _context.Refusals.OnDescriptorsShort(maxFiles);
        });
    }
}
