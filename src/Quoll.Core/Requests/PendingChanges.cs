using System.Runtime.InteropServices;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>A znode as it will be once all transactions under way are applied. Checks use this view.</summary>
internal struct ZnodeView
{
    public bool Exists;
    public StatPersisted Stat;
    public int ChildCount;
    public int Acl;
    public int DataLength;     // null counts as 0
    public uint ContentCrc;

    /// <summary>The znode's share of the digest before this view is changed.</summary>
    public ulong DigestBefore;

    /// <summary>The same for the size of the tree.</summary>
    public long SizeBefore;
}

/// <summary>Receives a path, which is valid only during the call.</summary>
internal delegate void PathVisitor(ReadOnlySpan<byte> path);

/// <summary>
/// The changes of the transactions under way, by path, on top of the current tree (<c>outstandingChanges</c>). An entry is removed when its
/// transaction is applied, and then reused, so that there are hardly any allocations.
/// </summary>
internal sealed class PendingChanges : IHashChains
{
    private readonly DataTree _tree;
    private readonly bool _digests;
    private readonly ulong _seed;
    private readonly HashIndex _index;
    private const int KeptEntries = 16 * 1024;
    private readonly List<Entry> _entries = [new()];
    private readonly Stack<int> _free = new();
    private readonly Queue<(int Entry, long Zxid)> _order = new();
    private readonly List<Undo> _undo = [];
    private readonly HashSet<long> _closing = [];   // sessions whose ephemerals in the tree count as deleted
    private readonly Dictionary<long, int> _entriesByOwner = [];
    private readonly Queue<(long Session, long Zxid)> _closes = new();
    private (ulong Digest, long Bytes) _totals;
    private (ulong Digest, long Bytes) _totalsBefore;
    private bool _recording;

    public PendingChanges(DataTree tree, PeerOptions options)
    {
        _tree = tree;
        _digests = options.DigestEnabled;
        _seed = options.Seed;
        _index = new HashIndex(this);
    }

    /// <summary>The tree's digest once all transactions under way are applied.</summary>
    public ulong Digest => Totals.Digest;

    /// <summary>The same for its size.</summary>
    public long Size => Totals.Bytes + _tree.Acls.Size;

    private (ulong Digest, long Bytes) Totals => _index.Count == 0 ? (_tree.Digest, _tree.ZnodeBytes) : _totals;

    /// <summary>The number of entries, including free ones.</summary>
    public int Capacity => _entries.Count;

    /// <summary>The znode of a path; false if it does not exist.</summary>
    public bool TryGet(ReadOnlySpan<byte> path, out ZnodeView view)
    {
        if (path.Length == 1 && path[0] == '/')
            path = default;
        if (_index.Count > 0 && Find(path) is > 0 and var entry)
        {
            view = _entries[entry].View;
            return view.Exists;
        }

        var node = _tree.LastParent.Find(path);
        if (node == 0 || IsClosing(node))
        {
            view = default;
            return false;
        }

        ref var znode = ref _tree[node];
        view.Exists = true;
        view.Stat = _tree.PersistedStatOf(node);
        view.ChildCount = _tree.ChildCountOf(node);
        view.Acl = znode.Acl;
        view.DataLength = Math.Max(znode.DataLength, 0);
        view.ContentCrc = znode.ContentCrc;
        view.DigestBefore = DigestOf(path, znode.ContentCrc, view.Stat);
        view.SizeBefore = TreeSize.Of(path, znode.DataLength, view.Stat.EphemeralOwner);
        return true;
    }

    /// <summary>Records a transaction's change to a path. The caller got the view from <see cref="TryGet"/> and changed it.</summary>
    public void Put(ReadOnlySpan<byte> path, long zxid, in ZnodeView view)
    {
        if (path.Length == 1 && path[0] == '/')
            path = default;
        var digest = view.Exists ? DigestOf(path, view.ContentCrc, view.Stat) : 0;
        var size = view.Exists ? TreeSize.Of(path, view.DataLength, view.Stat.EphemeralOwner) : 0;
        var totals = Totals;
        _totals = (totals.Digest - view.DigestBefore + digest, totals.Bytes - view.SizeBefore + size);
        var hash = HashIndex.Hash(_seed, 0, path);
        var found = Find(path, hash) is > 0 and var known ? known : Allocate(path, hash);
        var entry = _entries[found];
        if (view.Exists)
            _tree.Acls.AddReference(view.Acl);
        if (_recording)
            _undo.AddInPlace().Set(found, entry);
        else if (entry.View.Exists)
            _tree.Acls.Release(entry.View.Acl);
        SetView(entry, view);
        entry.View.DigestBefore = digest;
        entry.View.SizeBefore = size;
        if (entry.Zxid != zxid)
            _order.Enqueue((found, zxid));
        entry.Zxid = zxid;
    }

    /// <summary>Records the deletion of a znode, and changes the views from <see cref="TryGet"/>.</summary>
    public void Delete(ReadOnlySpan<byte> path, long zxid, ref ZnodeView node, ref ZnodeView parent)
    {
        RemoveChild(ZnodePath.Parent(path), zxid, ref parent);
        node.Exists = false;
        Put(path, zxid, node);
    }

    /// <summary>Begins a request: changes from here on can be rolled back.</summary>
    public void Begin()
    {
        _undo.Clear();
        _recording = true;
        _totalsBefore = Totals;
    }

    /// <summary>Ends a request, and keeps its changes.</summary>
    public void Commit()
    {
        _recording = false;
        foreach (ref readonly var undo in CollectionsMarshal.AsSpan(_undo))
        {
            if (undo.View.Exists)
                _tree.Acls.Release(undo.View.Acl);
        }
    }

    /// <summary>Ends a failed request, and restores the state from before it.</summary>
    public void RollBack()
    {
        _recording = false;
        for (var i = _undo.Count - 1; i >= 0; i--)
        {
            var undo = _undo[i];
            var entry = _entries[undo.Entry];
            if (entry.View.Exists)
                _tree.Acls.Release(entry.View.Acl);
            SetView(entry, undo.View);
            entry.Zxid = undo.Zxid;
            if (undo.Zxid == 0)
                Free(undo.Entry);
        }

        _undo.Clear();
        _totals = _totalsBefore;
    }

    /// <summary>Removes the changes of transactions up to this one: the tree now contains them.</summary>
    public void OnApplied(long zxid)
    {
        while (_order.TryPeek(out var oldest) && oldest.Zxid <= zxid)
        {
            _order.Dequeue();
            var entry = _entries[oldest.Entry];
            // An entry that was changed again belongs to the later transaction; one that was freed may serve another path.
            if (entry.Zxid != oldest.Zxid)
                continue;
            if (entry.View.Exists)
                _tree.Acls.Release(entry.View.Acl);
            Free(oldest.Entry);
        }

        while (_closes.TryPeek(out var close) && close.Zxid <= zxid)
            _closing.Remove(_closes.Dequeue().Session);

        // Free the memory after a burst.
        if (_order.Count == 0 && _entries.Count > KeptEntries)
        {
            _entries.RemoveRange(1, _entries.Count - 1);
            _entries.TrimExcess();
            _free.Clear();
            _free.TrimExcess();
            _order.TrimExcess();
            _undo.Clear();
            _undo.TrimExcess();
        }
    }

    /// <summary>
    /// Records the deletion of a session's ephemeral znodes, also of those that transactions under way create. Those
    /// in the tree get no entries, because there may be millions.
    /// </summary>
    public void DeleteEphemerals(long session, long zxid, PathVisitor onDeleted)
    {
        if (_closing.Add(session))
        {
            _closes.Enqueue((session, zxid));
            for (var node = _tree.Owned.FirstEphemeral(session); node != 0; node = _tree.BranchOf(node).NextOwned)
                DeleteUnlessChanged(node, zxid, onDeleted);
        }

        // An expired session hardly ever has a change under way, so a mass expiry does not search the entries.
        if (!_entriesByOwner.ContainsKey(session))
            return;
        for (var index = 1; index < _entries.Count; index++)
        {
            var entry = _entries[index];
            if (!entry.View.Exists || entry.View.Stat.EphemeralOwner != session)
                continue;
            var path = entry.Path.AsSpan(0, entry.Length);
            TryGet(ZnodePath.Parent(path), out var parent);
            var node = entry.View;
            Delete(path, zxid, ref node, ref parent);
            onDeleted(path);
        }
    }

    /// <summary>The paths with this prefix that transactions under way create or change. Visits all entries.</summary>
    public IEnumerable<byte[]> PathsWith(byte[] prefix) => _entries
        .Where(entry => entry.View.Exists && entry.Path.AsSpan(0, entry.Length).StartsWith(prefix))
        .Select(entry => entry.Path[..entry.Length]);

    uint IHashChains.HashOf(int entry) => _entries[entry].Hash;

    int IHashChains.NextOf(int entry) => _entries[entry].HashNext;

    void IHashChains.SetNext(int entry, int next) => _entries[entry].HashNext = next;

    private void SetView(Entry entry, in ZnodeView view)
    {
        CountOwner(entry.View, -1);
        CountOwner(view, 1);
        entry.View = view;
    }

    private void CountOwner(in ZnodeView view, int change)
    {
        if (view is not { Exists: true, Stat.EphemeralOwner: not 0 and var owner })
            return;
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(_entriesByOwner, owner, out _);
        count += change;
        if (count == 0)
            _entriesByOwner.Remove(owner);
    }

    private bool IsClosing(int node) =>
        _closing.Count > 0 && _tree[node].Branch != 0 && _closing.Contains(_tree.BranchOf(node).EphemeralOwner);

    private void DeleteUnlessChanged(int node, long zxid, PathVisitor onDeleted)
    {
        var path = _tree.PathOf(node);
        if (Find(path) != 0)
            return;
        TryGet(ZnodePath.Parent(path), out var parent);
        RemoveChild(ZnodePath.Parent(path), zxid, ref parent);
        _totals = (_totals.Digest - _tree.DigestOf(node, path), _totals.Bytes - _tree.SizeOf(node, path));
        onDeleted(path);
    }

    private void RemoveChild(ReadOnlySpan<byte> path, long zxid, ref ZnodeView parent)
    {
        parent.ChildCount--;
        parent.Stat = parent.Stat with { Pzxid = zxid };
        Put(path, zxid, parent);
    }

    private ulong DigestOf(ReadOnlySpan<byte> path, uint content, in StatPersisted stat) =>
        _digests && TreeDigest.Counts(path) ? TreeDigest.Node(content, stat) : 0;

    private int Find(ReadOnlySpan<byte> path) => Find(path, HashIndex.Hash(_seed, 0, path));

    private int Find(ReadOnlySpan<byte> path, uint hash)
    {
        var index = _index.First(hash);
        while (index != 0)
        {
            var entry = _entries[index];
            if (entry.Hash == hash && entry.Path.AsSpan(0, entry.Length).SequenceEqual(path))
                break;
            index = entry.HashNext;
        }

        return index;
    }

    private int Allocate(ReadOnlySpan<byte> path, uint hash)
    {
        if (!_free.TryPop(out var index))
        {
            index = _entries.Count;
            _entries.Add(new Entry());
        }

        var entry = _entries[index];
        if (entry.Path.Length < path.Length)
            entry.Path = new byte[Math.Max(path.Length, 64)];
        path.CopyTo(entry.Path);
        entry.Length = path.Length;
        entry.Hash = hash;
        _index.Add(index);
        return index;
    }

    private void Free(int index)
    {
        _index.Remove(index);
        var entry = _entries[index];
        CountOwner(entry.View, -1);
        (entry.Zxid, entry.View.Exists) = (0, false);
        _free.Push(index);
    }

    private sealed class Entry
    {
        public byte[] Path = [];
        public int Length;
        public int HashNext;
        public uint Hash;
        public long Zxid;
        public ZnodeView View;
    }

    /// <summary>An entry before a change. A new entry has the zxid 0, and a view that does not exist.</summary>
    private struct Undo
    {
        public int Entry;
        public long Zxid;
        public ZnodeView View;

        public void Set(int index, Entry entry)
        {
            (Entry, Zxid) = (index, entry.Zxid);
            View = entry.View;
        }
    }
}
