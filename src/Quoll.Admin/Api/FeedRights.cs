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
/// Knows which znodes a feed's caller may not read, at the feed's position or later: from a snapshot and the log.
/// </summary>
internal sealed class FeedRights(AccessControl access, ProvedIdentity[] identities, string below) : ISnapshotHandler
{
    private const int MaxBytes = 8 << 20;
    private const int BytesOfEntry = 48;

    private readonly HashSet<long> _closedLists = [];
    private readonly HashSet<string> _closed = [];

    /// <summary>For each path, the last transaction that closes it.</summary>
    private readonly Dictionary<string, long> _closedLater = [];

    private long _bytes;

    /// <summary>False for the superuser, and with <c>skipACL</c>.</summary>
    public bool AreLimited { get; } =
        !access.Allows(new AclList([new AclRow(Permissions.None, "world", "anyone")]), Permissions.Read, identities);

    /// <summary>Takes the next change, and returns what the caller may see of it; null for nothing.</summary>
    public FeedChange? Apply(FeedChange change, AclRow[]? acl, long zxid)
    {
        if (acl is not null)
            Set(change.Path, isClosed: !MayRead(acl));
        if (_closedLater.GetValueOrDefault(change.Path) == zxid && _closedLater.Remove(change.Path))
            Count(change.Path, -1);
        var shown = _bytes == 0 ? change : Limit(change);
        if (change.Kind == "delete")
            Set(change.Path, isClosed: false);
        return shown;
    }

    /// <summary>Takes a transaction after the feed's position. A stricter ACL also hides earlier changes.</summary>
    public void LookAhead(ReadOnlySpan<byte> txn)
    {
        var reader = new JuteReader(txn);
        if (TxnHeader.Read(ref reader) is not { Type: (int)OpCode.SetAcl } header)
            return;
        var set = SetAclTxn.Read(ref reader);
        var path = set.Path.ToString();
        if (!LoggedChange.IsWithin(path, below) || MayRead(AclList.Decode(set.Acl)))
            return;
        Count(path, _closedLater.ContainsKey(path) ? 0 : 1);
        _closedLater[path] = header.Zxid;
    }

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
    private FeedChange? Limit(FeedChange change)
    {
        var guards = NameGuard.AncestorsOf(change.Path).Where(ancestor => ancestor.Length >= below.Length);
        if (guards.DefaultIfEmpty(change.Path).Any(IsClosed))
            return null;
        return IsClosed(change.Path) ? new FeedChange(change.Kind, change.Path) : change;
    }

    private bool IsClosed(string path) => _closed.Contains(path) || _closedLater.ContainsKey(path);

    private bool MayRead(AclRow[] acl) =>
        acl is [(Permissions.All, "world", "anyone")] || access.Allows(new AclList(acl), Permissions.Read, identities);

    private void Set(string path, bool isClosed)
    {
        if (LoggedChange.IsWithin(path, below) && (isClosed ? _closed.Add(path) : _closed.Remove(path)))
            Count(path, isClosed ? 1 : -1);
    }

    private void Count(string path, int entries)
    {
        _bytes += entries * (BytesOfEntry + (2 * path.Length));
        if (_bytes > MaxBytes)
            throw ApiException.NoAuth("Too many znodes there are closed to you. Log in, or name a smaller subtree.");
    }
}
