using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Quoll.Recipes;

namespace Quoll.ServiceDiscovery;

/// <summary>Finds the address and the ports at which other machines reach a web host.</summary>
internal static class HostInstance
{
    /// <exception cref="InvalidOperationException">The instance has no address or no port.</exception>
    public static ServiceInstance Describe(string name, IServer? server, Func<ServiceInstance, ServiceInstance>? adjust)
    {
        // An instance has one address. If the host listens on several, a loopback address is the last choice.
        var bound = (server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? []).Select(BindingAddress.Parse)
            .Where(address => !address.IsUnixPipe && !address.IsNamedPipe)
            .GroupBy(address => address.Host is "0.0.0.0" or "[::]" or "*" or "+" ? MachineAddress() : address.Host.Trim('[', ']'))
            .MinBy(host => host.Key == "localhost" || (IPAddress.TryParse(host.Key, out var address) && IPAddress.IsLoopback(address)));
        var instance = new ServiceInstance
        {
            Name = name,
            Address = bound?.Key,
            Port = bound?.FirstOrDefault(address => address.Scheme == "http")?.Port,
            SslPort = bound?.FirstOrDefault(address => address.Scheme == "https")?.Port,
            UriSpec = "{scheme}://{address}:{port}",
        };
        instance = adjust?.Invoke(instance) ?? instance;
        if (Uri.CheckHostName(instance.Address) != UriHostNameType.Unknown && (instance.Port ?? instance.SslPort) is not null)
            return instance;
        throw new InvalidOperationException(
            $"Cannot register this host as '{name}': it has no valid address or no TCP port. "
            + "Set Address and Port by the argument 'adjust' of AddZooKeeperServiceInstance.");
    }

    // Not the machine's name: other containers often cannot resolve it.
    private static string MachineAddress() =>
        (from network in NetworkInterface.GetAllNetworkInterfaces()
         where network.OperationalStatus != OperationalStatus.Down
         let properties = network.GetIPProperties()
         from address in properties.UnicastAddresses.Select(unicast => unicast.Address)
         where !address.IsIPv6LinkLocal
         orderby IPAddress.IsLoopback(address), properties.GatewayAddresses.Count == 0, address.AddressFamily != AddressFamily.InterNetwork
         select address.ToString()).FirstOrDefault("localhost");
}
