using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.Server.Peers;

/// <summary>
/// The names of hosts in Kerberos, for <c>kerberos.canonicalizeHostNames</c>. As in Java, the canonical name of a host is the name of its
/// address, if that name resolves to the address again. A name that was found is kept until the server stops.
/// </summary>
internal sealed class CanonicalNames
{
    private readonly ConcurrentDictionary<string, string> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the host itself if it has no other name.</summary>
    public async Task<string> OfAsync(string host, CancellationToken end)
    {
        if (_known.TryGetValue(host, out var known))
            return known;
        try
        {
            var addresses = await HostAddresses.OfAsync(host, end).WaitAsync(end);
            if (addresses.OrderBy(one => one.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault() is not { } address)
                return host;
            var entry = await Dns.GetHostEntryAsync(address).WaitAsync(end);
            return entry.AddressList.Contains(address) ? _known[host] = entry.HostName : host;
        }
        catch (Exception e) when (e is SocketException or ArgumentException or OperationCanceledException)
        {
            // The host is unknown or 0.0.0.0, or the name server is down. If the login fails, its message has the name that was used.
            return host;
        }
    }
}
