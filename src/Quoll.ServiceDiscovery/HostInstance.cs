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
    /// <summary>Returns null if the host has no address or no port, as under ASP.NET Core's test server.</summary>
    public static ServiceInstance? Describe(string name, IServer? server, Func<ServiceInstance, ServiceInstance>? adjust)
    {
        // An instance has one address. If the host listens on several, a loopback address is the last choice.
        var bound = (server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? []).Select(BindingAddress.Parse)
            .Where(address => !address.IsUnixPipe && !address.IsNamedPipe)
            .GroupBy(address => Reachable(address.Host, MachineAddresses()))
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
        var hasPort = (instance.Port ?? instance.SslPort) is not null;
        return hasPort && Uri.CheckHostName(instance.Address) != UriHostNameType.Unknown ? instance : null;
    }

    /// <summary>Replaces a wildcard by the first of the machine's addresses on which it listens.</summary>
    internal static string Reachable(string host, IEnumerable<IPAddress> own) => host switch
    {
        "0.0.0.0" => $"{own.FirstOrDefault(IsV4, IPAddress.Loopback)}",
        "[::]" or "*" or "+" => own.FirstOrDefault()?.ToString() ?? "localhost",
        _ => host.Trim('[', ']'),
    };

    // Not the machine's name: other containers often cannot resolve it.
    private static IEnumerable<IPAddress> MachineAddresses() =>
        from network in NetworkInterface.GetAllNetworkInterfaces()
        where network.OperationalStatus != OperationalStatus.Down
        let properties = network.GetIPProperties()
        from address in properties.UnicastAddresses.Select(unicast => unicast.Address)
        where !address.IsIPv6LinkLocal
        orderby IPAddress.IsLoopback(address), properties.GatewayAddresses.Count == 0, !IsV4(address)
        select address;

    private static bool IsV4(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork;
}
