using System.Net;
using System.Net.Sockets;

namespace Quoll.Server.Ports;

/// <summary>Writes the other end of a connection. A socket for all addresses reports IPv4 as <c>::ffff:</c>.</summary>
internal static class RemoteAddress
{
    public static string Of(EndPoint? remote) =>
        remote is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? $"{mapped.Address.MapToIPv4()}:{mapped.Port}"
            : $"{remote}";

    /// <summary>With a slash, and with all eight groups of an IPv6 address.</summary>
    public static string AsInJava(EndPoint? remote)
    {
        if (remote is not IPEndPoint { Address.IsIPv4MappedToIPv6: false } ip
            || ip.AddressFamily == AddressFamily.InterNetwork)
            return $"/{Of(remote)}";
        var groups = ip.Address.GetAddressBytes().Chunk(2).Select(pair => $"{(pair[0] << 8) | pair[1]:x}");
        var scope = ip.Address.ScopeId == 0 ? "" : $"%{ip.Address.ScopeId}";
        return $"/[{string.Join(':', groups)}{scope}]:{ip.Port}";
    }
}
