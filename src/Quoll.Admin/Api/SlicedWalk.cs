using Quoll.Core.Tree;

namespace Quoll.Admin.Api;

/// <summary>The size of a subtree that a walk has visited.</summary>
/// <param name="Znodes">Its znodes.</param>
/// <param name="Bytes">Their memory, as the tree's limit counts it.</param>
internal readonly record struct WalkedSize(int Znodes, long Bytes);

/// <summary>
/// Visits a subtree in slices, children before their parents, while the tree changes in between. It visits each znode
/// once that exists all the time, and none that is created meanwhile.
/// </summary>
/// <param name="tree">The tree.</param>
/// <param name="top">The top of the subtree.</param>
/// <param name="began">The last zxid at the beginning. The rows of deleted znodes are used again by newer ones.</param>
internal sealed class SlicedWalk(DataTree tree, int top, long began)
{
    /// <summary>The znodes from the top to the current one, each with the start of its part of the list.</summary>
    private readonly Stack<(int Node, int FirstSeen, WalkedSize Below)> _open = new([(top, 0, default)]);

    /// <summary>The visited children of these. The walk continues after the last that still exists.</summary>
    private readonly List<int> _seen = [];

    public DataTree Tree => tree;

    /// <summary>Says whether to visit the children of a znode; null for all.</summary>
    public Func<DataTree, int, bool>? Enters { get; init; }

    /// <summary>The znodes that the caller may not read. They and their subtrees are left out.</summary>
    public int Withheld { get; private set; }

    /// <summary>Returns false at the end.</summary>
    /// <param name="steps">Each znode takes two.</param>
    /// <param name="mayRead">Says whether the caller may read a znode.</param>
    /// <param name="visit">Receives a znode, its depth below the top, and the size of its subtree.</param>
    public bool Continue(int steps, Func<int, bool> mayRead, Action<int, int, WalkedSize> visit)
    {
        for (; steps > 0 && _open.TryPeek(out var current); steps--)
        {
            var isEntered = IsOld(current.Node) && Enters?.Invoke(tree, current.Node) != false;
            var child = isEntered ? NextChild(current.Node, current.FirstSeen) : 0;
            if (child == 0)
            {
                Leave(visit);
                continue;
            }

            _seen.Add(child);
            if (mayRead(child))
                _open.Push((child, _seen.Count, default));
            else
                Withheld++;
        }

        return _open.Count > 0;
    }

    private bool IsOld(int node) => tree.InUse(node) && tree[node].Czxid <= began;

    private int NextChild(int parent, int firstSeen)
    {
        while (_seen.Count > firstSeen && !IsOld(_seen[^1]))
            _seen.RemoveAt(_seen.Count - 1);
        var child = _seen.Count > firstSeen ? tree[_seen[^1]].NextSibling : tree.FirstChildOf(parent);
        while (child != 0 && !IsOld(child))
            child = tree[child].NextSibling;
        return child;
    }

    private void Leave(Action<int, int, WalkedSize> visit)
    {
        var (node, firstSeen, below) = _open.Pop();
        _seen.RemoveRange(firstSeen, _seen.Count - firstSeen);
        if (!IsOld(node))
            return;
        var size = new WalkedSize(below.Znodes + 1, below.Bytes + tree.SizeOf(node, tree.PathOf(node)));
        visit(node, _open.Count, size);
        if (_open.TryPop(out var up))
            _open.Push(up with { Below = new(up.Below.Znodes + size.Znodes, up.Below.Bytes + size.Bytes) });
    }
}
