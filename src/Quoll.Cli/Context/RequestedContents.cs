using Quoll.Client;

namespace Quoll.Cli;

/// <summary>The data and ACL of a znode, whose requests have been sent.</summary>
internal sealed class RequestedContents(ZooKeeperClient client, string path, SubtreeParts parts, CancellationToken stop)
{
    private readonly Task<Znode?>? _data =
        parts.HasFlag(SubtreeParts.Data) ? client.TryGetAsync(path, stop).AsTask() : null;

    // After the data, so that a secret that is written meanwhile does not come with an earlier, open ACL.
    private readonly Task<ZnodeAcl>? _acl =
        parts.HasFlag(SubtreeParts.Acl) ? client.GetAclAsync(path, stop).AsTask() : null;

    /// <summary>Waits for the replies. Returns null if the znode no longer exists.</summary>
    public async ValueTask<Visited?> AddToAsync(Visited visited)
    {
        try
        {
            if (_data is not null)
            {
                if (await _data is not { } znode)
                    return null;
                visited = visited with { Stat = znode.Stat, Data = znode.Data, IsDataNull = znode.IsDataNull };
            }

            if (_acl is null)
                return visited;
            var acl = await _acl;
            return visited with { Acl = acl.Entries, Stat = visited.IsListRefused ? acl.Stat : visited.Stat };
        }
        catch (NoAuthException) when (parts.HasFlag(SubtreeParts.Refused))
        {
            return visited with { IsAclRefused = true };
        }
        catch (NoNodeException)
        {
            return null;
        }
    }
}
