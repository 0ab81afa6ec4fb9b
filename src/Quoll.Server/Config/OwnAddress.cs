using System.Net;

namespace Quoll.Server.Config;

/// <summary>The address at which a client on the server's own machine connects.</summary>
internal static class OwnAddress
{
    /// <summary>The plaintext port if there is one, and otherwise the port for TLS.</summary>
    public static string Of(ServerConfig config)
    {
        var (own, port) = config.Listen.Port is { } plain
            ? (config.Listen.Address, plain)
            : (config.Tls.Address, config.Tls.Port ?? 0);
        var isEvery = own is null || own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any);
        return $"{new IPEndPoint(isEvery ? IPAddress.Loopback : own!, port)}";
    }

    /// <summary>
    /// For a TLS client. A member's certificate names the host of its entry, and seldom a loopback address.
    /// </summary>
    public static string ForTls(ServerConfig config)
    {
        var local = Of(config.Tls.Port is null ? config : config with { Listen = new() });
        if (!config.Quorum.HasOthers)
            return local;
        var (host, port) = (config.Quorum.Self.Addresses[0].Host, IPEndPoint.Parse(local).Port);
        return host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";
    }
}
