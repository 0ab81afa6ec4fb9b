using System.Net;
using System.Net.Sockets;
using Quoll.Core.Quorum;
using Quoll.Protocol;

namespace Quoll.Server.Status;

/// <summary>The IP addresses of the servers in the ensemble.</summary>
internal sealed class MemberAddresses(Func<EnsembleConfig?> ensemble)
{
    // Anybody can ask, and each answer costs a question to the name servers.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);
    private readonly Lock _gate = new();
    private Task<HashSet<IPAddress>> _known = Task.FromResult<HashSet<IPAddress>>([]);
    private EnsembleConfig? _resolved;
    private DateTimeOffset _ends;

    /// <summary>True if a connection comes from a machine of the ensemble.</summary>
    public async Task<bool> HasAsync(EndPoint? from)
    {
        if (from is not IPEndPoint { Address: var address } || ensemble() is not { } list)
            return false;
        Task<HashSet<IPAddress>> known;
        lock (_gate)
        {
            if (_ends < DateTimeOffset.UtcNow || list != _resolved)
                (_known, _resolved, _ends) = (ResolveAsync(list), list, DateTimeOffset.UtcNow + Lifetime);
            known = _known;
        }

        return (await known).Contains(address.MapToIPv6());
    }

    private static async Task<HashSet<IPAddress>> ResolveAsync(EnsembleConfig list)
    {
        var all = await Task.WhenAll(list.Members.Values.SelectMany(member => member.Addresses).Select(ResolveAsync));
        return [.. all.SelectMany(addresses => addresses)];
    }

    private static async Task<IEnumerable<IPAddress>> ResolveAsync(MemberAddress member)
    {
        try
        {
            var found = await NameMemory.Shared.RequireAsync(member.Host, CancellationToken.None);
            return found.Select(address => address.MapToIPv6());
        }
        catch (SocketException)
        {
            return [];   // a name that does not resolve is nobody's
        }
    }
}
