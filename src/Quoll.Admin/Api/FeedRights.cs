using System.Text;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Server.Status;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>
/// Knows which znodes a feed's caller may not read, at the feed's position: from a snapshot, and the changes after it.
/// </summary>
internal sealed class FeedRights(AccessControl access, ProvedIdentity[] identities, string below) : ISnapshotHandler
{
    private const int MaxBytes = 8 << 20;
    private const int BytesOfEntry = 48;
    private const int FewLists = 64;

    private readonly HashSet<long> _closedLists = [];
    private readonly HashSet<string> _closed = [];
    private long _bytes;

    /// <summary>False for the superuser, and with <c>skipACL</c>.</summary>
    public bool AreLimited { get; } =
        !access.Allows(new AclList([new AclRow(Permissions.None, "world", "anyone")]), Permissions.Read, identities);

    /// <summary>Takes the next change, and returns what the caller could see of it then; null for nothing.</summary>
    public FeedChange? Apply(FeedChange change, AclRow[]? acl)
    {
        if (acl is not null)
            Set(change.Path, isClosed: !MayRead(acl));
        var shown = _closed.Count == 0 ? change : Limit(change, _closed.Contains);
        if (change.Kind == "delete")
            Set(change.Path, isClosed: false);
        return shown;
    }

    /// <summary>On the peer's turn: true if the caller is certain to be allowed to read the whole tree.</summary>
    public bool IsAllOpen(DataTree tree) =>
        !AreLimited || tree.Acls.All().Index().All(each => each.Index < FewLists && MayRead(each.Item.List));

    /// <summary>On the peer's turn: also removes what the caller may not see now.</summary>
    public FeedChange? LimitToPresent(FeedChange change, DataTree tree) => Limit(
        change,
        path => tree.Find(Encoding.UTF8.GetBytes(path)) is not 0 and var node && !MayRead(tree.Acls[tree[node].Acl]));

    public void OnAcl(long key, JuteVector<Acl> acl)
    {
        if (!MayRead(AclList.Decode(acl)))
            _closedLists.Add(key);
    }

    public void OnZnode(JuteBytes path, JuteBytes data, long aclKey, in StatPersisted stat)
    {
        if (_closedLists.Contains(aclKey))
            Set(path.Length == 0 ? "/" : path.ToString(), isClosed: true);
    }

    public void OnSession(long sessionId, int timeout)
    {
    }

    public void OnDigest(Zxid zxid, int version, long digest)
    {
    }

    // The caller knows the path that it has named, and could list the children from there.
    private FeedChange? Limit(FeedChange change, Func<string, bool> isClosed)
    {
        var guards = NameGuard.AncestorsOf(change.Path).Where(ancestor => ancestor.Length >= below.Length);
        if (guards.DefaultIfEmpty(change.Path).Any(isClosed))
            return null;
        return isClosed(change.Path) ? new FeedChange(change.Kind, change.Path) : change;
    }

    private bool MayRead(AclRow[] acl) => acl is [(Permissions.All, "world", "anyone")] || MayRead(new AclList(acl));

    private bool MayRead(AclList acl) => access.Allows(acl, Permissions.Read, identities);

    private void Set(string path, bool isClosed)
    {
        if (!LoggedChange.IsWithin(path, below) || !(isClosed ? _closed.Add(path) : _closed.Remove(path)))
            return;
        _bytes += (isClosed ? 1 : -1) * (BytesOfEntry + (2 * path.Length));
        if (_bytes > MaxBytes)
            throw ApiException.NoAuth("Too many znodes there are closed to you. Log in, or name a smaller subtree.");
    }
}
