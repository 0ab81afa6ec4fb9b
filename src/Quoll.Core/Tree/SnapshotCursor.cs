using Quoll.Protocol.Jute;

namespace Quoll.Core.Tree;

/// <summary>
/// Walks the tree for a snapshot, a slice at a time, while requests are served. The snapshot contains the tree as it was at the beginning:
/// a znode that changes before the walk reaches it is written first. So neither this server nor Apache's has to repair the tree at load.
/// One bit of each znode records whether it was written; the bit's meaning flips with each snapshot.
/// </summary>
internal sealed class SnapshotCursor(DataTree tree)
{
    /// <summary>A buffer is full once it has so many bytes.</summary>
    public const int MaxBuffer = 2_000_000;

    private readonly List<int> _ancestors = [];
    private readonly List<LaneBuffer> _full = [];
    private LaneBuffer _filling = new();
    private LaneBuffer _handedOut = new();
    private int _next;

    /// <summary>
    /// The mark of znodes that a running snapshot contains. New znodes get it too, because they must not be in the snapshot.
    /// </summary>
    public bool Mark { get; private set; }

    public bool Running { get; private set; }

    /// <summary>The full buffers that wait for <see cref="TakeSlices"/>.</summary>
    public int FullBuffers => _full.Count;

    /// <summary>Begins a snapshot; the caller writes the part before the znodes.</summary>
    public LaneBuffer Begin()
    {
        Invariant.Holds(!Running);
        Mark = !Mark;
        Running = true;
        _next = DataTree.Root;
        _filling.Clear();
        return _filling;
    }

    /// <summary>Must be called before a znode changes.</summary>
    public void BeforeChange(int node)
    {
        if (Running && tree[node].SnapshotMark != Mark)
            WriteWithAncestors(node);
    }

    /// <summary>Writes more znodes, until a slice is full or the tree is done; true when it is done.</summary>
    public bool Walk(int sliceSize)
    {
        for (; _full.Count == 0 && _filling.Length < sliceSize && _next < tree.End; _next++)
        {
            if (tree.InUse(_next))
                BeforeChange(_next);
        }

        return _next == tree.End;
    }

    /// <summary>The bytes written since the last call. They do not change until the next one.</summary>
    public List<ReadOnlyMemory<byte>> TakeSlices()
    {
        var slices = _full.ConvertAll(full => full.WrittenMemory);
        _full.Clear();
        (_filling, _handedOut) = (_handedOut, _filling);
        _filling.Clear();
        if (_handedOut.Length > 0)
            slices.Add(_handedOut.WrittenMemory);
        return slices;
    }

    public void End() => Running = false;

    // Readers need a parent before its children.
    private void WriteWithAncestors(int node)
    {
        _ancestors.Clear();
        for (; tree[node].SnapshotMark != Mark; node = tree[node].Parent)
        {
            _ancestors.Add(node);
            tree[node].SnapshotMark = Mark;
            if (node == DataTree.Root)
                break;
        }

        var writer = new JuteWriter(_filling);
        for (var i = _ancestors.Count - 1; i >= 0; i--)
            Write(ref writer, _ancestors[i]);
        writer.Commit();

        // Begin another buffer: while the disk writes the last slice, changes can add any number of znodes.
        if (_filling.Length < MaxBuffer)
            return;
        _full.Add(_filling);
        _filling = new LaneBuffer();
    }

    private void Write(ref JuteWriter writer, int node)
    {
        ref var znode = ref tree[node];
        writer.WriteBytes(tree.PathOf(node));
        writer.WriteBytes(znode.DataLength < 0 ? default : new JuteBytes(tree.DataOf(node)));
        writer.WriteLong(AclTable.KeyOf(znode.Acl));
        writer.Write(tree.PersistedStatOf(node));
    }
}
