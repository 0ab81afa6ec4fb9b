using System.Collections.Concurrent;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// A copy of a read-only znode needs children. So it is created with a further entry in its ACL, for the writer alone, and gets its own ACL
/// when the children exist.
/// </summary>
internal sealed class OpenedParents(ZooKeeperClient client)
{
    private const Permissions ForChildren = Permissions.Create | Permissions.Delete;
    private const int MaxAtOnce = 256;
    private readonly ConcurrentQueue<(string Path, IReadOnlyList<AclEntry> Acl)> _waiting = new();
    private AclEntry? _own;

    /// <summary>The znodes that do not have their own ACL yet.</summary>
    public IEnumerable<string> Waiting => _waiting.Select(znode => znode.Path);

    /// <summary>The ACL with which a parent is created; null if its own lets everybody add children.</summary>
    public async ValueTask<IReadOnlyList<AclEntry>?> OpenAsync(IReadOnlyList<AclEntry> acl)
    {
        if (acl.Any(entry => entry is { Scheme: "world" } && entry.Permissions.HasFlag(ForChildren)))
            return null;
        _own ??= await FindOwnAsync();
        return [.. acl, _own.Value];
    }

    /// <summary>The server has created a parent with that ACL.</summary>
    public void OnCreated(ZnodeCopy parent) => _waiting.Enqueue((parent.Path, parent.Acl));

    /// <summary>Gives each parent its own ACL. Those for which that fails stay in <see cref="Waiting"/>.</summary>
    public async Task CloseAsync()
    {
        var all = _waiting.ToArray();
        for (var next = 0; next < all.Length; next += MaxAtOnce)
        {
            var sent = all.Skip(next).Take(MaxAtOnce).Select(znode => client.SetAclAsync(znode.Path, znode.Acl).AsTask()).ToList();
            await Task.WhenAll(sent);
            sent.ForEach(_ => _waiting.TryDequeue(out var _));
        }
    }

    // The narrowest identity that the session has. Servers before 3.7 do not tell it, and Apache's match only addresses of IPv4.
    private async Task<AclEntry> FindOwnAsync()
    {
        const Permissions Needed = ForChildren | Permissions.Admin;
        var identities = await AskAsync();
        if (identities.Any(identity => identity.Scheme is "digest" or "sasl" or "x509"))
            return new AclEntry(Needed, "auth", "");
        var address = Array.Find(identities, identity => identity.Scheme == "ip").User;
        return address is null || address.Contains(':', StringComparison.Ordinal)
            ? new AclEntry(Needed, "world", "anyone")
            : new AclEntry(Needed, "ip", address);
    }

    private async Task<Identity[]> AskAsync()
    {
        try
        {
            return await client.WhoAmIAsync();
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.Unimplemented)
        {
            return [];
        }
    }
}
