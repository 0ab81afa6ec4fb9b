using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Hosting;
using Quoll.Server.Config;
using Quoll.Server.Peers;
using Quoll.Server.Ports;

namespace Quoll.Server.Host;

/// <summary>Derives the ports for clients and for other servers from a configuration.</summary>
internal sealed class PortPlan(ServerConfig config, ILogger logger)
{
    private readonly QuorumSettings _quorum = config.Quorum;

    /// <summary>All ports, the plain one for clients first.</summary>
    /// <param name="self">This server's entry in the ensemble; null for a standalone server.</param>
    /// <exception cref="SocketException">Two of the ports are the same.</exception>
    public List<Port> For(Member? self)
    {
        List<Port> ports = [.. ForClients(), .. self is null ? [] : ForServers(self).Distinct()];
        return ports.Find(port => ports.Count(port.Overlaps) > 1) is { } twice
            ? throw new SocketException((int)SocketError.InvalidArgument,
                $"{twice}: the configuration uses this port twice")
            : ports;
    }

    public IEnumerable<Port> ForClients()
    {
        if (config.Listen.Port is { } plain)
            yield return new Port(PortKind.Clients, config.Listen.Address, plain);
        if (config.Tls.Port is { } secure)
            yield return new Port(PortKind.SecureClients, config.Tls.Address, secure);
    }

    private IEnumerable<Port> ForServers(Member self)
    {
        foreach (var address in self.Addresses)
        {
            var at = AddressOf(address.Host);
            yield return new Port(PortKind.Quorum, at, address.QuorumPort);
            yield return _quorum.ElectionAlg == ElectionAlgorithm.Basic
                ? new Port(PortKind.ElectionDatagrams, at, address.QuorumPort)
                : new Port(PortKind.Elections, at, address.ElectionPort);
            if (_quorum.ObserverMasterPort != 0 && !self.IsObserver)
                yield return new Port(PortKind.Observers, at, _quorum.ObserverMasterPort);
        }
    }

    /// <summary>The address to listen on for other servers; null for every address.</summary>
    private IPAddress? AddressOf(string host)
    {
        if (!KeyKinds.TryReadAddress(host, out var address))
            logger.OwnAddressUnknown(host);
        if (_quorum.ListenOnAllAddresses)
            return null;
        if (address is null || !HiddenAddress.Is(address, OtherMachines()))
            return address;
        logger.OwnAddressIsLoopback(host, address.ToString());
        return null;
    }

    private IEnumerable<IPAddress?> OtherMachines()
    {
        var others = _quorum.Ensemble!.Members.Values.Where(member => member.Id != _quorum.ServerId);
        foreach (var other in others.SelectMany(member => member.Addresses))
        {
            if (!KeyKinds.TryReadAddress(other.Host, out var address))
                yield return null;
            else if (address is not null)
                yield return address;
        }
    }
}
