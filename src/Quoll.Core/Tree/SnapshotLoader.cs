using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Tree;

/// <summary>Fills a database from a snapshot. After an invalid snapshot, start again with a new database and loader.</summary>
internal sealed class SnapshotLoader(Database database, Zxid zxid) : ISnapshotHandler
{
    private const long OpenKey = -1;

    /// <summary>
    /// An estimate of a znode's bytes in a snapshot, halved because the log after it may add as many znodes again. The index reserves four
    /// bytes for each estimated znode; if znodes are larger, the excess is freed at the end.
    /// </summary>
    private const int BytesOfZnode = 96;

    /// <summary>The index reserves room for no more znodes than this, whatever the length says.</summary>
    private const int MaxExpected = 64 * 1024 * 1024;
    private static readonly AclRow[] ClosedToAll = [new(Permissions.None, "world", "anyone")];
    private readonly Dictionary<long, int> _acls = new() { [OpenKey] = AclTable.OpenToAll };
    private byte[] _parentPath = [];
    private int _parent = DataTree.Root;

    /// <summary>The newest change of a znode's data before the snapshot's epoch.</summary>
    public Zxid WriteOfEarlierEpoch { get; private set; }

    public void OnLength(long bytes) => database.Tree.Expect((int)Math.Min(bytes / BytesOfZnode, MaxExpected));

    public void OnSession(long sessionId, int timeout) => database.Sessions[sessionId] = timeout;

    public void OnAcl(long key, JuteVector<Acl> acl)
    {
        if (_acls.ContainsKey(key))
            throw new InvalidSnapshotException($"ACL list {key} occurs twice");
        var id = database.Tree.Acls.Intern(acl);
        database.Tree.Acls.AddReference(id);
        _acls[key] = id;
    }

    public void OnZnode(JuteBytes path, JuteBytes data, long aclKey, in StatPersisted stat)
    {
        var tree = database.Tree;

        // The server's own znodes have zxids that need not be those of a transaction.
        if (!path.Span.StartsWith("/zookeeper/"u8))
            OnWrite(new Zxid(stat.Mzxid));
        if (stat.Aversion > 0)
            database.AclChanges.AddFromSnapshot(path.Span);
        if (stat.EphemeralOwner != 0 && (path.Length == 0 || path.Span.SequenceEqual(Database.ZookeeperPath)))
        {
            var name = path.Length == 0 ? "the root znode" : path.ToString();
            throw new InvalidSnapshotException(
                $"{name} is marked as ephemeral, with the owner 0x{stat.EphemeralOwner:x}");
        }

        if (path.Length == 0)
        {
            tree.SetRoot(data.Span, data.IsNull, ListOf(aclKey), stat);
            return;
        }

        if (!DataTree.IsPlace(path.Span))
            throw new InvalidSnapshotException($"{path.ToString()} is not a valid path");
        var parentPath = ZnodePath.Parent(path.Span);
        if (!parentPath.SequenceEqual(_parentPath))
        {
            _parent = tree.Find(parentPath);
            _parentPath = parentPath.ToArray();
        }

        if (_parent == 0)
            throw new InvalidSnapshotException($"the znode {path.ToString()} comes before its parent");
        if (tree.Child(_parent, ZnodePath.Name(path.Span)) is > 0 and var existing)
        {
            // A new tree already has the built-in znodes.
            if (!path.Span.StartsWith("/zookeeper"u8))
                throw new InvalidSnapshotException($"the znode {path.ToString()} occurs twice");
            RemoveBuiltIn(existing, path.Span);
        }

        tree.Add(_parent, path.Span, data.Span, data.IsNull, ListOf(aclKey), stat);
    }

    public void OnDigest(Zxid digestZxid, int version, long digest)
    {
        // Apache's snapshot of an empty database has a digest of 0 for zxid 0, which is no digest.
        if (version != TreeDigest.Version || digestZxid <= default(Zxid))
            return;
        database.DigestsComparableFrom = digestZxid;
        database.DigestThere = digestZxid >= zxid ? (ulong)digest : null;
    }

    /// <summary>Must be called once the whole snapshot was read and is valid.</summary>
    public void Complete()
    {
        foreach (var (key, id) in _acls)
        {
            if (key != OpenKey)
                database.Tree.Acls.Release(id);
        }

        database.Tree.EndExpecting();
        database.LastProcessed = zxid;
        database.AclChanges.SnapshotZxid = zxid;
        database.CheckLoadedDigest();
        database.Quotas.Rebuild();
    }

    // A fuzzy snapshot of Apache's may name a list that its table lacks; replaying the log corrects this. Until then, the znode is closed
    // to all. That list may have no reference yet: no znode may be removed between this call and the use of its result.
    private int ListOf(long aclKey) => _acls.TryGetValue(aclKey, out var acl) ? acl : database.Tree.Acls.Intern(ClosedToAll);

    private void RemoveBuiltIn(int node, ReadOnlySpan<byte> path)
    {
        var tree = database.Tree;
        while (tree.FirstChildOf(node) is > 0 and var child)
            RemoveBuiltIn(child, tree.PathOf(child).ToArray());
        tree.Remove(node, path);
    }

    private void OnWrite(Zxid write)
    {
        if (write > database.LastWrite)
            database.LastWrite = write;
        if (write > WriteOfEarlierEpoch && write.Epoch < zxid.Epoch)
            WriteOfEarlierEpoch = write;
    }
}
