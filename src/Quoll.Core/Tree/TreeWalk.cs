namespace Quoll.Core.Tree;

/// <summary>Walks over the znodes below one.</summary>
internal static class TreeWalk
{
    /// <summary>Returns the next znode in a walk over all znodes below <paramref name="top"/>, parents first; 0 at the end.</summary>
    public static int NextBelow(this DataTree tree, int top, int node)
    {
        var next = tree.FirstChildOf(node);
        while (next == 0 && node != top)
        {
            next = tree[node].NextSibling;
            node = tree[node].Parent;
        }

        return next;
    }

    /// <summary>A znode without children at or below this one.</summary>
    public static int LeafBelow(this DataTree tree, int node)
    {
        while (tree.FirstChildOf(node) is > 0 and var child)
            node = child;
        return node;
    }
}
