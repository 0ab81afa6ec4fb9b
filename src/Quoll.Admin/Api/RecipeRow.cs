using Quoll.Core.Tree;

namespace Quoll.Admin.Api;

/// <summary>Identifies a znode across turns. The tree reuses the number of a deleted znode, but not its zxid.</summary>
internal readonly record struct RecipeRow(int Node, long Czxid)
{
    public bool IsIn(DataTree tree) => tree.InUse(Node) && tree[Node].Czxid == Czxid;

    /// <inheritdoc cref="Follow"/>
    public static IEnumerable<RecipeRow> EphemeralsOf(DataTree tree, long session) =>
        Follow(tree, () => tree.Owned.FirstEphemeral(session), node => tree.BranchOf(node).NextOwned);

    /// <inheritdoc cref="Follow"/>
    public static IEnumerable<RecipeRow> ChildrenOf(DataTree tree, int parent)
    {
        var row = new RecipeRow(parent, tree[parent].Czxid);
        return Follow(tree, () => row.IsIn(tree) ? tree.FirstChildOf(parent) : 0, node => tree[node].NextSibling);
    }

    /// <summary>The tree may change between two steps. Each znode that exists throughout is returned once.</summary>
    private static IEnumerable<RecipeRow> Follow(DataTree tree, Func<int> first, Func<int, int> next)
    {
        // The tree adds znodes only at the head of a chain, so the rest follows the last visited znode that is left.
        var visited = new Stack<RecipeRow>();
        while (true)
        {
            while (visited.TryPeek(out var last) && !last.IsIn(tree))
                visited.Pop();
            var node = visited.Count == 0 ? first() : next(visited.Peek().Node);
            if (node == 0)
                yield break;
            visited.Push(new RecipeRow(node, tree[node].Czxid));
            yield return visited.Peek();
        }
    }
}
