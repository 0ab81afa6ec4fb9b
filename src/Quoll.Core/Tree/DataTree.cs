using System.Text;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Tree;

/// <summary>
/// The znodes, packed in tables of plain numbers and bytes: about 200 bytes for a znode of 100, and hardly any objects for the garbage
/// collector. A znode is referred to by its number; 0 means "no such znode". Methods change exactly what a transaction changes, without
/// checks: these were made before. Any change may move other znodes in memory, so no span or reference to a row may be
/// held across it. Numbers stay valid, and reads move nothing.
/// </summary>
internal sealed class DataTree : IHashChains
{
    public const int Root = 1;
    private readonly PagedTable<ZnodeRow> _nodes = new();
    private readonly PagedTable<Branch> _branches = new();
    private readonly SlabStore _blobs = new();
    private readonly HashIndex _index;
    private readonly ulong _seed;
    private readonly bool _digests;
    private byte[] _path = new byte[256];

    public DataTree(PeerOptions options)
    {
        _seed = options.Seed;
        _digests = options.DigestEnabled;
        _index = new HashIndex(this);
        Acls = new AclTable(_seed);
        OwnerTypes = options.OwnerTypes;
        Owned = new OwnedZnodes(this, OwnerTypes);
        Snapshot = new SnapshotCursor(this);
        Lists = new ChildLists(this, options.ChecksKeptLists);
        Counters = new ZnodeCounters(this);
        Lengths = new NameLengths(this);
        LastParent = new LastParent(this);
        var root = _nodes.Allocate();
        Invariant.Holds(root == Root);
        _nodes[root].ContentCrc = TreeDigest.Content(default, default);
        Count = 1;
        Digest += DigestOf(Root, default);
    }

    public AclTable Acls { get; }

    public EphemeralOwner OwnerTypes { get; }

    public OwnedZnodes Owned { get; }

    public SnapshotCursor Snapshot { get; }

    public ChildLists Lists { get; }

    public NamespaceTable Namespaces { get; } = new();

    public NameLengths Lengths { get; }

    public LastParent LastParent { get; }

    /// <summary>The sequence numbers and versions that are near their end.</summary>
    public ZnodeCounters Counters { get; }

    /// <summary>The sum of <see cref="TreeSize.Of"/> for all znodes.</summary>
    public long ZnodeBytes { get; private set; }

    /// <summary>The total length of all paths.</summary>
    public long PathBytes { get; private set; }

    /// <summary>The bytes that count against the limit of the tree.</summary>
    public long Size => ZnodeBytes + Acls.Size;

    /// <summary>The tree's digest; 0 when digests are off.</summary>
    public ulong Digest { get; private set; }

    /// <summary>The number of znodes, including the root.</summary>
    public int Count { get; private set; }

    /// <summary>Bytes of all paths and data.</summary>
    public long DataSize { get; private set; }

    /// <summary>One above the highest number of a znode.</summary>
    public int End => _nodes.End;

    /// <summary>Memory that the znodes take, including free space for more, in bytes.</summary>
    public long Reserved => _blobs.Reserved + _nodes.Reserved + _branches.Reserved;

    /// <summary>
    /// The bytes of memory of the znodes, their index and their ACLs, without kept lists of children and the buffers of
    /// a snapshot. It is usually below <see cref="Size"/>. After any changes it is at most 6 MB plus 1.35 times that,
    /// or 1.75 times if the znodes are nearly empty and each has had children or a change of its ACL.
    /// </summary>
    public long Memory => Reserved + _index.Reserved + Acls.Size;

    public ref ZnodeRow this[int node] => ref _nodes[node];

    public bool InUse(int node) => node == Root || (_nodes.IsThere(node) && _nodes[node].Parent != 0);

    /// <summary>
    /// Finds the znode of a path, which is taken literally and not validated. The empty path is the root, as in Apache's server.
    /// </summary>
    public int Find(ReadOnlySpan<byte> path)
    {
        if (path.Length <= 1)
            return path.IsEmpty || path[0] == '/' ? Root : 0;
        if (path[0] != '/')
            return 0;
        var node = Root;
        var rest = path[1..];
        while (true)
        {
            var slash = rest.IndexOf((byte)'/');
            if (slash < 0)
                return Child(node, rest);
            node = Child(node, rest[..slash]);
            if (node == 0)
                return 0;
            rest = rest[(slash + 1)..];
        }
    }

    public int Child(int parent, ReadOnlySpan<byte> name)
    {
        var hash = HashIndex.Hash(_seed, parent, name);
        var node = _index.First(hash);
        while (node != 0)
        {
            ref var znode = ref _nodes[node];
            if (znode.Hash == hash && znode.Parent == parent && NameOf(node).SequenceEqual(name))
                break;
            node = znode.HashNext;
        }

        return node;
    }

    public ReadOnlySpan<byte> NameOf(int node)
    {
        ref var znode = ref _nodes[node];
        return _blobs.Span(znode.Blob, znode.NameLength);
    }

    /// <summary>The znode's data; also empty if the data is null, which <see cref="ZnodeRow.DataLength"/> shows.</summary>
    public ReadOnlySpan<byte> DataOf(int node)
    {
        ref var znode = ref _nodes[node];
        return znode.DataLength <= 0
            ? default
            : _blobs.Span(znode.Blob, znode.NameLength + znode.DataLength)[znode.NameLength..];
    }

    /// <summary>The path, valid until the next call. The root's is the empty string.</summary>
    public ReadOnlySpan<byte> PathOf(int node)
    {
        var at = _path.Length;
        for (; node != Root; node = _nodes[node].Parent)
        {
            var name = NameOf(node);
            while (at < name.Length + 1)
            {
                var larger = new byte[_path.Length * 2];
                _path.AsSpan(at).CopyTo(larger.AsSpan(at + _path.Length));
                at += _path.Length;
                _path = larger;
            }

            at -= name.Length;
            name.CopyTo(_path.AsSpan(at));
            _path[--at] = (byte)'/';
        }

        return _path.AsSpan(at);
    }

    /// <summary>The branch of a znode that has one.</summary>
    public ref Branch BranchOf(int node) => ref _branches[_nodes[node].Branch];

    public int ChildCountOf(int node) => _nodes[node].Branch == 0 ? 0 : BranchOf(node).ChildCount;

    /// <summary>The number of znodes below this one, at any depth.</summary>
    public int CountBelow(int node) => _nodes[node].Branch == 0 ? 0 : BranchOf(node).CountBelow;

    /// <summary>The bytes of data of these znodes.</summary>
    public long DataBelow(int node) => _nodes[node].Branch == 0 ? 0 : BranchOf(node).DataBelow;

    public int FirstChildOf(int node) => _nodes[node].Branch == 0 ? 0 : BranchOf(node).FirstChild;

    public StatPersisted PersistedStatOf(int node)
    {
        ref var z = ref _nodes[node];
        if (z.Branch == 0)
            return new StatPersisted(z.Czxid, z.Mzxid, z.Ctime, z.Mtime, z.Version, 0, 0, 0, z.Czxid);
        ref var b = ref _branches[z.Branch];
        return new StatPersisted(
            z.Czxid, z.Mzxid, z.Ctime, z.Mtime, z.Version, b.Cversion, b.Aversion, b.EphemeralOwner, b.Pzxid);
    }

    public bool IsSigned(int node) => SignedPath.Matches(PersistedStatOf(node), _nodes[node].DataLength);

    /// <summary>The stat for clients: cversion counts creations and deletions, and only sessions appear as owners.</summary>
    public Stat StatOf(int node)
    {
        ref var z = ref _nodes[node];
        var length = Math.Max(z.DataLength, 0);
        if (z.Branch == 0)
            return new Stat(z.Czxid, z.Mzxid, z.Ctime, z.Mtime, z.Version, 0, 0, 0, length, 0, z.Czxid);
        ref var b = ref _branches[z.Branch];
        var owner = OwnerTypes.KindOf(b.EphemeralOwner) == OwnerKind.Session ? b.EphemeralOwner : 0;
        return new Stat(
            z.Czxid, z.Mzxid, z.Ctime, z.Mtime, z.Version, unchecked((b.Cversion * 2) - b.ChildCount), b.Aversion,
            owner, length, b.ChildCount, b.Pzxid);
    }

    /// <summary>True if a znode can have this path, given that its parent exists: absolute, and without an empty name.</summary>
    public static bool IsPlace(ReadOnlySpan<byte> path) =>
        path.Length > 1 && path[0] == '/' && path[1] != '/' && path[^1] != '/';

    /// <summary>Adds a znode under a parent, whose own stat stays as it is.</summary>
    public int Add(int parent, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool dataIsNull, int acl, in StatPersisted stat)
    {
        var node = _nodes.Allocate();
        var name = ZnodePath.Name(path);
        ref var z = ref _nodes[node];
        z.SnapshotMark = Snapshot.Mark;
        z.Parent = parent;
        z.Namespace = parent == Root ? (byte)Namespaces.Open(name) : _nodes[parent].Namespace;
        z.HasWidePath = !Ascii.IsValid(path);
        z.NameLength = name.Length;
        z.Hash = HashIndex.Hash(_seed, parent, name);
        z.Blob = _blobs.Allocate(name.Length + data.Length, node);
        z.DataLength = dataIsNull ? -1 : data.Length;
        var blob = _blobs.Span(z.Blob, name.Length + data.Length);
        name.CopyTo(blob);
        data.CopyTo(blob[name.Length..]);
        z.Acl = acl;
        Acls.AddReference(acl);

        Snapshot.BeforeChange(parent);
        ref var up = ref EnsureBranch(parent);
        z.NextSibling = up.FirstChild;
        if (up.FirstChild != 0)
            _nodes[up.FirstChild].PreviousSibling = node;
        up.FirstChild = node;
        up.ChildCount++;
        AddToAncestors(z, 1, data.Length);
        Lists.OnChildAdded(parent, ref up, name.Length);
        if (z.HasWidePath)
            Lengths.OnChild(parent, name, 1);
        _index.Add(node);
        Count++;
        DataSize += path.Length + data.Length;
        PathBytes += path.Length;
        ZnodeBytes += TreeSize.Of(path, data.Length, stat.EphemeralOwner);
        SetStat(node, stat);
        if (stat.Version == SignedPath.Version)
            CheckSignature(node);
        if (_digests)
            z.ContentCrc = TreeDigest.Content(path, data);
        Digest += DigestOf(node, path);
        return node;
    }

    /// <summary>A large value, which stays as it is when the znode changes; null for a small one.</summary>
    public SharedBytes? SharedDataOf(in ZnodeRow znode) =>
        znode.NameLength + znode.DataLength > SlabStore.MaxSlot && znode.DataLength > 0
            ? _blobs.Share(znode.Blob, znode.NameLength)
            : null;

    /// <summary>Reserves room for this many znodes, which are about to be added.</summary>
    public void Expect(int count) => _index.Reserve(count);

    /// <summary>Frees the room for expected znodes that have not come.</summary>
    public void EndExpecting() => _index.Shrink(int.MaxValue);

    /// <summary>Removes a znode without children; its parent's stat stays as it is.</summary>
    public void Remove(int node, ReadOnlySpan<byte> path)
    {
        Invariant.Holds(node != Root && ChildCountOf(node) == 0);
        Snapshot.BeforeChange(node);
        ref var z = ref _nodes[node];
        Snapshot.BeforeChange(z.Parent);
        Digest -= DigestOf(node, path);
        Counters.OnChange(node, PersistedStatOf(node), default);
        _index.Remove(node);
        LastParent.OnRemoved(node);
        ref var up = ref BranchOf(z.Parent);
        if (z.PreviousSibling != 0)
            _nodes[z.PreviousSibling].NextSibling = z.NextSibling;
        else
            up.FirstChild = z.NextSibling;
        if (z.NextSibling != 0)
            _nodes[z.NextSibling].PreviousSibling = z.PreviousSibling;
        up.ChildCount--;
        AddToAncestors(z, -1, -Math.Max(z.DataLength, 0));
        Lists.OnChildRemoved(z.Parent, ref up, z.NameLength);
        if (z.HasWidePath)
            Lengths.OnChild(z.Parent, NameOf(node), -1);
        if (z.Parent == Root)
            Namespaces.Close(z.Namespace);
        PathBytes -= path.Length;
        ZnodeBytes -= SizeOf(node, path);
        if (z.Branch != 0)
        {
            Owned.Remove(node, ref _branches[z.Branch]);
            _branches.Free(z.Branch);
        }

        Count--;
        DataSize -= path.Length + Math.Max(z.DataLength, 0);
        Acls.Release(z.Acl);
        FreeBlob(z.Blob);
        _nodes.Free(node);
    }

    public void SetData(int node, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool dataIsNull, int version, long zxid, long time)
    {
        Snapshot.BeforeChange(node);
        Digest -= DigestOf(node, path);
        ReplaceData(node, data, dataIsNull);
        ref var z = ref _nodes[node];
        Counters.OnChange(node, ZnodeCounter.DataVersion, z.Version, version);
        var touchesSignature = z.Version == SignedPath.Version || version == SignedPath.Version;
        z.Version = version;
        z.Mzxid = zxid;
        z.Mtime = time;
        if (touchesSignature)
            CheckSignature(node);
        if (_digests)
            z.ContentCrc = TreeDigest.Content(path, data);
        Digest += DigestOf(node, path);
    }

    /// <summary>Replaces only the data, as the server does for the usage that it keeps below <c>/zookeeper/quota</c>.</summary>
    public void ReplaceDataInPlace(int node, ReadOnlySpan<byte> data)
    {
        Snapshot.BeforeChange(node);
        ReplaceData(node, data, dataIsNull: false);
    }

    public void SetAcl(int node, ReadOnlySpan<byte> path, int acl, int aversion)
    {
        Snapshot.BeforeChange(node);
        Digest -= DigestOf(node, path);
        ReplaceAcl(node, acl);
        ref var branch = ref EnsureBranch(node);
        Counters.OnChange(node, ZnodeCounter.AclVersion, branch.Aversion, aversion);
        branch.Aversion = aversion;
        CheckSignature(node);
        Digest += DigestOf(node, path);
    }

    public void ReplaceAcl(int node, int acl)
    {
        Snapshot.BeforeChange(node);
        Acls.AddReference(acl);
        Acls.Release(_nodes[node].Acl);
        _nodes[node].Acl = acl;
    }

    /// <summary>Updates a parent's stat after a child was created or deleted.</summary>
    public void SetChildStat(int node, ReadOnlySpan<byte> path, int cversion, long pzxid)
    {
        Snapshot.BeforeChange(node);
        Digest -= DigestOf(node, path);
        ref var branch = ref EnsureBranch(node);
        Counters.OnChange(node, ZnodeCounter.Sequence, branch.Cversion, cversion);
        branch.Cversion = cversion;
        branch.Pzxid = pzxid;
        Digest += DigestOf(node, path);
    }

    /// <summary>Sets the whole stat, for a new znode or one from a snapshot.</summary>
    public void SetStat(int node, in StatPersisted stat)
    {
        Counters.OnChange(node, PersistedStatOf(node), stat);
        ref var z = ref _nodes[node];
        z.Czxid = stat.Czxid;
        z.Mzxid = stat.Mzxid;
        z.Ctime = stat.Ctime;
        z.Mtime = stat.Mtime;
        z.Version = stat.Version;
        if (z.Branch == 0 && stat.Cversion == 0 && stat.Aversion == 0 && stat.EphemeralOwner == 0 && stat.Pzxid == stat.Czxid)
            return;
        ref var branch = ref EnsureBranch(node);
        branch.Cversion = stat.Cversion;
        branch.Aversion = stat.Aversion;
        branch.Pzxid = stat.Pzxid;
        branch.EphemeralOwner = stat.EphemeralOwner;
        Owned.Add(node, ref branch);
    }

    /// <summary>Sets the content of the root, which always exists, from a snapshot.</summary>
    public void SetRoot(ReadOnlySpan<byte> data, bool dataIsNull, int acl, in StatPersisted stat)
    {
        Digest -= DigestOf(Root, default);
        ReplaceData(Root, data, dataIsNull);
        ReplaceAcl(Root, acl);
        SetStat(Root, stat);
        _nodes[Root].ContentCrc = TreeDigest.Content(default, data);
        Digest += DigestOf(Root, default);
    }

    /// <summary>The znode's current share of the digest.</summary>
    public ulong DigestOf(int node, ReadOnlySpan<byte> path) =>
        _digests && TreeDigest.Counts(path) ? TreeDigest.Node(_nodes[node].ContentCrc, PersistedStatOf(node)) : 0;

    /// <summary>The znode's share of <see cref="Size"/>.</summary>
    public long SizeOf(int node, ReadOnlySpan<byte> path) =>
        TreeSize.Of(path, _nodes[node].DataLength, _nodes[node].Branch == 0 ? 0 : BranchOf(node).EphemeralOwner);

    uint IHashChains.HashOf(int entry) => _nodes[entry].Hash;

    int IHashChains.NextOf(int entry) => _nodes[entry].HashNext;

    void IHashChains.SetNext(int entry, int next) => _nodes[entry].HashNext = next;

    // This costs less than the lookup of the path, which visits the same rows.
    private void AddToAncestors(in ZnodeRow znode, int count, int bytes)
    {
        for (var above = znode.Parent; above != 0;)
        {
            ref var row = ref _nodes[above];
            ref var branch = ref _branches[row.Branch];
            branch.CountBelow += count;
            branch.DataBelow += bytes;
            above = row.Parent;
        }
    }

    // The chain only helps the reaper to find signed paths. Their stats alone decide whether they are deleted.
    private void CheckSignature(int node)
    {
        var isSigned = IsSigned(node);
        if (isSigned || _nodes[node].Branch != 0)
            Owned.OnSignature(node, ref EnsureBranch(node), isSigned);
    }

    private ref Branch EnsureBranch(int node)
    {
        ref var z = ref _nodes[node];
        if (z.Branch == 0)
        {
            z.Branch = _branches.Allocate();
            _branches[z.Branch].Pzxid = z.Czxid;
        }

        return ref _branches[z.Branch];
    }

    private void FreeBlob(SlabRef blob)
    {
        if (_blobs.Free(blob) is > 0 and var moved)
            _nodes[moved].Blob = blob;
    }

    private void ReplaceData(int node, ReadOnlySpan<byte> data, bool dataIsNull)
    {
        ref var z = ref _nodes[node];
        var growth = data.Length - Math.Max(z.DataLength, 0);
        DataSize += growth;
        ZnodeBytes += growth;
        if (growth != 0)
            AddToAncestors(z, 0, growth);
        var length = z.NameLength + data.Length;
        if (!SlabStore.FitsInPlace(length - growth, length) || _blobs.IsShared(z.Blob))
        {
            var blob = _blobs.Allocate(length, node);
            _blobs.Span(z.Blob, z.NameLength).CopyTo(_blobs.Span(blob, z.NameLength));
            FreeBlob(z.Blob);
            z.Blob = blob;
        }

        data.CopyTo(_blobs.Span(z.Blob, length)[z.NameLength..]);
        z.DataLength = dataIsNull ? -1 : data.Length;
    }
}
