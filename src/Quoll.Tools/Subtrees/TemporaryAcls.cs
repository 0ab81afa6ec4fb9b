using System.Collections.Concurrent;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// A znode's own ACL may forbid the writes that restore it, and no transaction can set an ACL together with data. Such
/// a znode has a temporary ACL with an entry for the writer, and gets its own at the end.
/// </summary>
internal sealed class TemporaryAcls(ZooKeeperClient client)
{
    public const Permissions ForChildren = Permissions.Create | Permissions.Delete;
    public const int MaxAtOnce = 256;
    private readonly ConcurrentDictionary<string, FinalAcl> _waiting = new();
    private readonly ConcurrentDictionary<string, int> _openedVersions = new();

    /// <summary>The writer's entry; null until it is needed.</summary>
    public AclEntry? Own { get; private set; }

    /// <summary>The znodes that do not have their own ACL yet.</summary>
    public IEnumerable<string> Waiting => _waiting.Keys.Order(ZnodeCopy.WalkOrder);

    /// <summary>The existing parents that need an entry for the writer.</summary>
    public List<ZnodePair> ClosedParents { get; } = [];

    /// <summary>Adds the writer's entry to those <see cref="ClosedParents"/> that it administers.</summary>
    public async Task OpenExistingAsync(CancellationToken stop)
    {
        foreach (var some in ClosedParents.Chunk(MaxAtOnce))
        {
            stop.ThrowIfCancellationRequested();
            var own = (await FindOwnAsync()) with { Permissions = ForChildren };
            await Task.WhenAll(some.Select(parent => AddEntryAsync(parent.Path, parent.Now!, own)));
        }
    }

    /// <summary>True if the last change of a znode's ACL is that of <see cref="OpenExistingAsync"/>.</summary>
    public bool HasOpened(ZnodePair pair) =>
        _openedVersions.TryGetValue(pair.Path, out var version) && version == pair.Now?.Stat?.Aversion;

    /// <summary>The ACL with which a parent is created; null if its own lets everybody add children.</summary>
    public async ValueTask<IReadOnlyList<AclEntry>?> OpenAsync(IReadOnlyList<AclEntry> acl)
    {
        if (acl.Any(entry => entry is { Scheme: "world" } && entry.Permissions.HasFlag(ForChildren)))
            return null;
        return [.. acl, await FindOwnAsync()];
    }

    /// <summary>Restricts an existing znode to the users who may read both its present and its restored data.</summary>
    public async Task RestrictAsync(ZnodeCopy then, LiveZnode now)
    {
        var present = now.Acl ?? (await client.GetAclAsync(then.Path)).Entries;
        var own = await FindOwnAsync();

        // Other clients may share the writer's address, so only a login may read.
        var more = own.Scheme == "auth" ? Permissions.Write | Permissions.Read : Permissions.Write;
        AclEntry[] both = [.. AclSets.Intersect(present, then.Acl), own with { Permissions = own.Permissions | more }];
        await client.SetAclAsync(then.Path, both, now.Stat?.Aversion ?? -1);
        _waiting[then.Path] = new FinalAcl(present, IsRollback: true);
    }

    /// <summary>The server has confirmed the data of a znode with a temporary ACL.</summary>
    public void OnWritten(ZnodeCopy znode) => _waiting[znode.Path] = new FinalAcl(znode.Acl, IsRollback: false);

    /// <summary>Gives each znode the ACL of its data. If that fails, it stays in <see cref="Waiting"/>.</summary>
    /// <param name="isInDoubt">Unconfirmed data may have been written, so no znode gets its former ACL back.</param>
    public async Task CloseAsync(bool isInDoubt = false)
    {
        foreach (var some in _waiting.ToArray().Where(each => !(isInDoubt && each.Value.IsRollback)).Chunk(MaxAtOnce))
        {
            await Task.WhenAll(some.Select(async znode =>
            {
                await client.SetAclAsync(znode.Key, znode.Value.Entries);
                _waiting.TryRemove(znode);
            }));
        }
    }

    public async ValueTask<AclEntry> FindOwnAsync() => Own ??= EntryFor(await AskAsync());

    // The narrowest identity that the session has. Apache's servers match only addresses of IPv4.
    private static AclEntry EntryFor(Identity[] identities)
    {
        const Permissions Needed = ForChildren | Permissions.Admin;
        if (identities.Any(identity => identity.Scheme is "digest" or "sasl" or "x509"))
            return new AclEntry(Needed, "auth", "");
        var address = Array.Find(identities, identity => identity.Scheme == "ip").User;
        return address is null || address.Contains(':', StringComparison.Ordinal)
            ? new AclEntry(Needed, "world", "anyone")
            : new AclEntry(Needed, "ip", address);
    }

    private async Task AddEntryAsync(string path, LiveZnode now, AclEntry own)
    {
        try
        {
            var stat = await client.SetAclAsync(path, [.. now.Acl!, own], now.Stat!.Value.Aversion);
            _openedVersions[path] = stat.Aversion;
            _waiting[path] = new FinalAcl(now.Acl!, IsRollback: false);
        }
        catch (NoAuthException)
        {
            // The write that needs the entry fails too, and is reported.
        }
    }

    // Servers before 3.7 do not know this request.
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

    private sealed record FinalAcl(IReadOnlyList<AclEntry> Entries, bool IsRollback);
}
