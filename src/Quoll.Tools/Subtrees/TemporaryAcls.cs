using System.Collections.Concurrent;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// A znode's own ACL may forbid the writes that restore it, and no transaction can set an ACL together with data. Such
/// a znode has a temporary ACL with an entry for the writer, and gets its own at the end.
/// </summary>
/// <remarks>
/// The entry names the writer, who can then finish after a crash. A new znode gets a <see cref="TemporaryLogin"/>
/// instead if the writer has no login, or if an undo restores znodes that may be another user's. Each entry is recorded
/// before its request is sent.
/// </remarks>
internal sealed class TemporaryAcls(ZooKeeperClient client, IReadOnlyList<Credential> logins)
{
    public const Permissions ForChildren = Permissions.Create | Permissions.Delete;
    public const int MaxAtOnce = 256;
    public const Permissions Needed = ForChildren | Permissions.Admin;
    private readonly ConcurrentDictionary<string, FinalAcl> _waiting = new();
    private readonly ConcurrentDictionary<string, int> _openedVersions = new();
    private TemporaryLogin? _login;
    private Identity[]? _identities;
    private bool _expectsClosedZnodes;
    private bool _expectsAuthScheme;
    private bool _restoresOwnedZnodes;

    /// <summary>The entry for the writer's own identity; null until it is needed.</summary>
    public AclEntry? Own { get; private set; }

    /// <summary>Is called before the first new parent gets an entry that other clients may match.</summary>
    public Action<AclEntry>? OnSharedEntry { get; set; }

    /// <summary>The servers have <c>inheritAcls</c>, so they must be able to recognize the writer's entry.</summary>
    public bool MarksOwnEntry { get; set; }

    /// <summary>The session that all temporary entries admit.</summary>
    public ZooKeeperClient Writer => _login?.Client ?? client;

    /// <summary>The existing parents that need an entry for the writer.</summary>
    public List<ZnodePair> ClosedParents { get; } = [];

    /// <summary>True unless everybody may create and delete children.</summary>
    public static bool IsClosed(IReadOnlyList<AclEntry> acl) =>
        !acl.Any(entry => entry is { Scheme: "world" } && entry.Permissions.HasFlag(ForChildren));

    /// <summary>True for the entry of a <see cref="TemporaryLogin"/>.</summary>
    public static bool IsRandom(AclEntry entry) => TemporaryUser.Is(entry.Scheme, entry.Id);

    /// <summary>The entries that an interrupted run of this user seems to have left.</summary>
    public async ValueTask<List<AclEntry>> LeftoversAsync(IReadOnlyList<AclEntry> now, IReadOnlyList<AclEntry> then)
    {
        var entries = AclSets.Surplus(now, then, Permissions.All).FindAll(entry => entry.Permissions switch
        {
            // OpenAsync adds an entry, whereas a change of password replaces one.
            Needed => IsRandom(entry) || now.Count > then.Distinct().Count(),

            // RestrictAsync never gives a login exactly these permissions.
            Needed | Permissions.Write => entry.Scheme is "ip" or "world",
            _ => false,
        });
        var own = entries.Count > 0 ? await IdentitiesAsync() : [];
        return entries.FindAll(entry => IsRandom(entry) || entry.Scheme == "world" || own.Any(identity =>
            identity.Scheme == entry.Scheme
            && identity.User == (entry.Scheme == "digest" ? entry.Id.Split(':')[0] : entry.Id)));
    }

    /// <summary>Adds the entries that the scheme <c>auth</c> in an ACL can stand for.</summary>
    public async ValueTask<IReadOnlyList<AclEntry>> ExpandAuthAsync(IReadOnlyList<AclEntry> acl)
    {
        if (!acl.Any(entry => entry.Scheme == "auth"))
            return acl;
        var own = await LoginsAsync();
        var expanded = acl.Where(entry => entry.Scheme == "auth")
            .SelectMany(entry => own.Select(user => new AclEntry(entry.Permissions, user.Scheme, user.User)));
        return [.. acl, .. expanded];
    }

    /// <summary>The writer's logins as an ACL names them. An address is none, because others may share it.</summary>
    public async ValueTask<List<Identity>> LoginsAsync()
    {
        // The server tells only the name of a digest user, which a revoked password shares.
        var digests = client.Options.Credentials.Concat(logins).Where(login => login.Scheme == "digest")
            .SelectMany(TemporaryLogin.IdsOf).Select(id => new Identity("digest", id));
        return [.. (await IdentitiesAsync()).Where(identity => identity.Scheme is "sasl" or "x509"), .. digests];
    }

    /// <summary>Takes the ACL of each znode that the plan creates.</summary>
    public void Expect(IReadOnlyList<AclEntry> acl, RestoreKind kind)
    {
        _restoresOwnedZnodes |= kind == RestoreKind.Undo && acl.Any(entry => entry.Scheme != "world");
        _expectsClosedZnodes |= IsClosed(acl);
        _expectsAuthScheme |= acl.Any(entry => entry.Scheme == "auth");
    }

    /// <summary>Chooses the <see cref="Writer"/>, before the first znode is created.</summary>
    public async Task LogInAsync(string firstPath, CancellationToken stop)
    {
        // The server would replace "auth" in an imported ACL with the random user.
        if (!_expectsClosedZnodes || _expectsAuthScheme)
            return;
        if (!_restoresOwnedZnodes && EntryFor(await IdentitiesAsync()).Scheme == "auth")
            return;
        var options = client.Options with { Credentials = [.. client.Options.Credentials, .. logins] };
        _login = await TemporaryLogin.OpenAsync(options, firstPath, stop);
    }

    public ValueTask LogOutAsync() => _login?.Client.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>A sentence for each entry that <see cref="CloseAsync"/> has not removed.</summary>
    public IEnumerable<string> DescribeLeftovers() =>
        from znode in _waiting
        group znode.Key by znode.Value.Temporary into paths
        let whom = IsRandom(paths.Key) ? " (harmless, as it matches no user)"
            : paths.Key.Scheme == "auth" ? " (your login)" : ""
        select $"{Plural.Of(paths.Count(), "znode")} may still have the temporary ACL entry "
            + $"{AclSets.Describe([paths.Key])}{whom}: {string.Join(", ", paths.Order(ZnodeCopy.WalkOrder).Take(20))}. "
            + "This command added the entry while it was writing.";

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
    public async ValueTask<IReadOnlyList<AclEntry>?> OpenAsync(ZnodeCopy znode)
    {
        if (!IsClosed(znode.Acl))
            return null;
        var entry = _login is null ? await FindOwnAsync() : new AclEntry(Needed, "digest", _login.Id);
        if (entry.Scheme is "ip" or "world")
        {
            OnSharedEntry?.Invoke(entry);
            OnSharedEntry = null;
        }

        _waiting[znode.Path] = new FinalAcl(znode.Acl, entry, IsRollback: false);
        return WithEntry(znode.Acl, entry);
    }

    /// <summary>Restricts an existing znode to the users who may read both its present and its restored data.</summary>
    public async Task RestrictAsync(ZnodeCopy then, LiveZnode now)
    {
        var present = now.Acl ?? (await client.GetAclAsync(then.Path)).Entries;
        var own = await FindOwnAsync();

        // Other clients may share the writer's address, so only a login may read.
        var more = own.Scheme == "auth" ? Permissions.Write | Permissions.Read : Permissions.Write;
        var former = new FinalAcl(present, own with { Permissions = own.Permissions | more }, IsRollback: true);
        await SetAsync(then.Path, AclSets.Intersect(present, then.Acl), now.Stat?.Aversion ?? -1, former);
    }

    /// <summary>The server has confirmed the data of a restricted znode.</summary>
    public void OnWritten(ZnodeCopy znode) =>
        _waiting[znode.Path] = _waiting[znode.Path] with { Entries = znode.Acl, IsRollback = false };

    /// <summary>Gives each znode that has a temporary entry the ACL of its data.</summary>
    /// <param name="isInDoubt">Unconfirmed data may have been written, so no znode gets its former ACL back.</param>
    public async Task CloseAsync(bool isInDoubt = false)
    {
        // After a lost reply, the session may be at a server that has not applied that write yet.
        if (!_waiting.IsEmpty)
            await Writer.SyncAsync("/");
        foreach (var some in _waiting.ToArray().Where(each => !(isInDoubt && each.Value.IsRollback)).Chunk(MaxAtOnce))
        {
            await Task.WhenAll(some.Select(async znode =>
            {
                await RemoveEntryAsync(znode.Key, znode.Value);
                _waiting.TryRemove(znode);
            }));
        }
    }

    public async ValueTask<AclEntry> FindOwnAsync() => Own ??= EntryFor(await IdentitiesAsync());

    // The narrowest identity that the session has. Apache's servers match only addresses of IPv4.
    private static AclEntry EntryFor(Identity[] identities)
    {
        if (identities.Any(identity => identity.Scheme is "digest" or "sasl" or "x509"))
            return new AclEntry(Needed, "auth", "");
        var address = Array.Find(identities, identity => identity.Scheme == "ip").User;
        return address is null || address.Contains(':', StringComparison.Ordinal)
            ? new AclEntry(Needed, "world", "anyone")
            : new AclEntry(Needed, "ip", address);
    }

    private AclEntry[] WithEntry(IEnumerable<AclEntry> acl, AclEntry temporary) => MarksOwnEntry && !IsRandom(temporary)
        ? [.. acl, .. AclEntry.FromRows([AclInheritance.TemporaryMark]), temporary]
        : [.. acl, temporary];

    private async Task RemoveEntryAsync(string path, FinalAcl final)
    {
        var isRead = false;
        try
        {
            var acl = await Writer.GetAclAsync(path);
            isRead = true;
            var owner = IsRandom(final.Temporary) ? Writer : client;
            if (acl.Entries.Any(final.IsTemporary))
                await owner.SetAclAsync(path, final.Entries, acl.Stat.Aversion);
        }
        catch (ZooKeeperException e) when (e is NoNodeException || (e.Error == ErrorCode.NoAuth && !isRead))
        {
            // The znode is gone, or does not have the entry, which would let the writer read its ACL.
        }
    }

    // Returns the new version of the ACL.
    private async Task<int> SetAsync(string path, IEnumerable<AclEntry> others, int version, FinalAcl final)
    {
        _waiting[path] = final;
        try
        {
            return (await client.SetAclAsync(path, WithEntry(others, final.Temporary), version)).Aversion;
        }
        catch (ZooKeeperException e) when (e.Outcome != RequestOutcome.Unknown)
        {
            _waiting.TryRemove(path, out _);
            throw;
        }
    }

    private async Task AddEntryAsync(string path, LiveZnode now, AclEntry own)
    {
        try
        {
            var final = new FinalAcl(now.Acl!, own, IsRollback: false);
            _openedVersions[path] = await SetAsync(path, now.Acl!, now.Stat!.Value.Aversion, final);
        }
        catch (NoAuthException)
        {
            // The write that needs the entry fails too, and is reported.
        }
    }

    private async ValueTask<Identity[]> IdentitiesAsync() => _identities ??= await AskAsync();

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

    private sealed record FinalAcl(IReadOnlyList<AclEntry> Entries, AclEntry Temporary, bool IsRollback)
    {
        // The server has replaced "auth" with the writer's logins.
        public bool IsTemporary(AclEntry entry) => Temporary.Scheme == "auth"
            ? entry.Permissions == Temporary.Permissions && entry.Scheme is not ("world" or "ip")
            : entry == Temporary;
    }
}
