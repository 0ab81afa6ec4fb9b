using System.Net;
using System.Net.Sockets;

namespace Quoll.Protocol;

/// <summary>Looks up hosts for the server, the client and the tools. .NET's own lookup throws for 0.0.0.0.</summary>
internal static class HostAddresses
{
    /// <summary>Returns the addresses of a name. An IP address stands for itself. Blocks.</summary>
    /// <exception cref="SocketException">The name does not resolve.</exception>
    public static IPAddress[] Of(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var address) ? [address] : Dns.GetHostAddresses(host);
        }
        catch (ArgumentOutOfRangeException)
        {
            // The name is longer than DNS allows.
            throw new SocketException((int)SocketError.HostNotFound);
        }
    }

    /// <summary>True for an address that means all addresses of a machine, and so does not say which machine.</summary>
    public static bool IsWildcard(string host) =>
        IPAddress.TryParse(host, out var at) && (at.Equals(IPAddress.Any) || at.Equals(IPAddress.IPv6Any));
}
