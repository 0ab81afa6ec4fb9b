namespace Quoll.Core.Tree;

/// <summary>
/// Finds znodes for changes, and remembers the last parent. The operations of a multi mostly have the same parent, and
/// each is looked up when it is checked and again when it is applied. Reads must not use this class, because they run
/// in parallel.
/// </summary>
internal sealed class LastParent(DataTree tree)
{
    private readonly byte[] _path = new byte[256];
    private int _length;
    private int _node = DataTree.Root;

    /// <summary>As <see cref="DataTree.Find"/>.</summary>
    public int Find(ReadOnlySpan<byte> path)
    {
        var slash = path.LastIndexOf((byte)'/');
        if (slash <= 1)
            return tree.Find(path);
        return FindParent(path[..slash]) is > 0 and var parent ? tree.Child(parent, path[(slash + 1)..]) : 0;
    }

    /// <summary>As <see cref="DataTree.Find"/>, for a znode whose children are about to change.</summary>
    public int FindParent(ReadOnlySpan<byte> path)
    {
        if (path.SequenceEqual(_path.AsSpan(0, _length)))
            return _node;
        var node = tree.Find(path);
        if (node != 0 && path.TryCopyTo(_path))
            (_length, _node) = (path.Length, node);
        return node;
    }

    /// <summary>A znode is removed, and another may get its number.</summary>
    public void OnRemoved(int node)
    {
        if (node == _node)
            (_length, _node) = (0, DataTree.Root);
    }
}
