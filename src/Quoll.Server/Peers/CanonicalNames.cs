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
    private readonly ConcurrentDictionary<string, Task<string?>> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the host itself if it has no other name.</summary>
    public async Task<string> OfAsync(string host, CancellationToken end)
    {
        // The lookups may outlast one login. Their answer then serves the next.
        var lookup = _known.AddOrUpdate(
            host, FindAsync, (_, last) => last is { IsCompleted: true, Result: null } ? FindAsync(host) : last);
        await ((Task)lookup).WaitAsync(end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (lookup.IsCompleted ? await lookup : null) ?? host;
    }

    private static async Task<string?> FindAsync(string host)
    {
        try
        {
            var addresses = await NameMemory.Shared.RequireAsync(host, CancellationToken.None);
            if (addresses.OrderBy(one => one.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault() is not { } address)
                return null;
            var entry = await Dns.GetHostEntryAsync(address);
            return entry.AddressList.Contains(address) ? entry.HostName : null;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            // The host is unknown or 0.0.0.0, or the name server is down. If the login fails, its message has the name that was used.
            return null;
        }
    }
}
