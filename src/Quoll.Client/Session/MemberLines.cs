using System.Net;

namespace Quoll.Client.Session;

/// <summary>Reads the addresses for clients from an ensemble's configuration, whose lines are like
/// <c>server.1=zk1:2888:3888:participant;0.0.0.0:2181;0.0.0.0:2281</c>. The last address is for TLS.</summary>
internal static class MemberLines
{
    /// <summary>Returns the addresses, without those that this client cannot use.</summary>
    /// <param name="text">The configuration.</param>
    /// <param name="isTls">The client uses TLS.</param>
    /// <param name="current">The address that works for it.</param>
    /// <param name="given">The addresses of its connection string.</param>
    /// <exception cref="ArgumentException">A line is invalid.</exception>
    public static ServerAddress[] AddressesIn(
        string text, bool isTls, ServerAddress current, IEnumerable<ServerAddress> given)
    {
        var members = PartsOfLines(text)
            .Select(parts => (Parts: parts, Plain: AddressIn(parts, 1), Secure: isTls ? AddressIn(parts, 2) : null))
            .ToList();

        // In the files of quoll init, no line has a port for clients. Each server has its own host, and the same port.
        if (isTls && LackClientPorts(text))
        {
            var all = members.ConvertAll(member => AddressIn([member.Parts[0], $"{current.Port}"], 1)!);
            var fits = all.Contains(current) && all.Distinct().Count() == all.Count
                && given.All(server => server.Port == current.Port);
            return fits ? [.. all] : [];
        }

        // Most lines lack the port for TLS. It is the same on all servers, unless their plain ports take TLS, too.
        var keepsPort = isTls && !members.Exists(member => member.Plain?.Port == current.Port);
        return
        [
            .. members.Select(member => member.Secure ?? WithPort(member.Plain)).OfType<ServerAddress>()
                .Where(server => IsLoopback(current.Host) || !IsLoopback(server.Host)),
        ];

        ServerAddress? WithPort(ServerAddress? plain) =>
            keepsPort && plain is not null ? plain with { Port = current.Port } : plain;
    }

    /// <summary>True if no line has a port for clients, so that <see cref="AddressesIn"/> can only guess.</summary>
    public static bool LackClientPorts(string text) => PartsOfLines(text).All(parts => parts.Length == 1);

    private static IEnumerable<string[]> PartsOfLines(string text) => text.Split('\n', StringSplitOptions.TrimEntries)
        .Where(line => line.StartsWith("server.", StringComparison.Ordinal))
        .Select(line => line[(line.IndexOf('=', StringComparison.Ordinal) + 1)..].Split(';'));

    private static ServerAddress? AddressIn(string[] parts, int place)
    {
        var forClients = parts.ElementAtOrDefault(place);
        if (string.IsNullOrEmpty(forClients))
            return null;

        // The host is followed by the port for other servers.
        var end = parts[0].IndexOf(':', Math.Max(parts[0].IndexOf(']', StringComparison.Ordinal), 0));
        var host = end < 0 ? parts[0] : parts[0][..end];
        var own = ServerAddresses.ParseServer(forClients.Contains(':', StringComparison.Ordinal) ? forClients : $"{host}:{forClients}");
        var reached = ServerAddresses.ParseServer($"{host}:{own.Port}");
        if (IPAddress.TryParse(own.Host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)))
            return reached;
        return IsLoopback(own.Host) && !IsLoopback(reached.Host) ? null : own;
    }

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
