using System.Text;
using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>
/// Measures a tree against its limit. The size follows from the znodes alone, so each delete lowers it. Resident memory
/// would not do that.
/// </summary>
internal static class TreeSize
{
    /// <summary>The factor by which <c>setAcl</c> may exceed the limit.</summary>
    public const double AclAllowance = 1.1;

    /// <summary>A znode's row, its share of the index and of the branches, and the rounding of its bytes.</summary>
    private const int OfZnode = 128;

    /// <summary>The part of <see cref="OfZnode"/> that a znode without children does not need.</summary>
    private const int SpareOfZnode = 16;

    /// <summary>The ensemble configuration and the statistics of quotas may grow in a full tree.</summary>
    private const int UncheckedGrowth = 16 * 1024;

    private const int MaxSamples = 20_000;

    /// <summary>A sample costs time for each of its ancestors, so a deep tree gets fewer samples.</summary>
    private const int MaxSampledPathBytes = 1024 * 1024;

    /// <summary>
    /// The share of one znode. Its name counts again, for the list of its parent. A znode with an owner also counts the
    /// memory that the server needs to delete it together with all others of that owner.
    /// </summary>
    public static long Of(ReadOnlySpan<byte> path, int dataLength, long owner)
    {
        var own = OfZnode + path.Length;
        return (owner == 0 ? own : 2L * own) + ZnodePath.Name(path).Length + Math.Max(dataLength, 0);
    }

    /// <summary>True if the tree cannot have reached its size under this limit. A tree that is only full can.</summary>
    public static bool HasOutgrown(DataTree tree, long limit) =>
        tree.ZnodeBytes - UncheckedGrowth > limit || tree.Size - UncheckedGrowth > AclAllowance * limit;

    /// <summary>The size at which a tree takes this memory. Paths count in the size, but are not stored.</summary>
    public static long SizeThatFills(DataTree tree, long memory)
    {
        var needed = tree.Size - tree.PathBytes - ((long)SpareOfZnode * tree.Count);
        return tree.Size + memory - Math.Max(needed, tree.Reserved);
    }

    /// <summary>
    /// The largest subtree below the root, narrowed for as long as one child has most of it. In a large tree, the size
    /// is an estimate from a sample, so that the server does not pause.
    /// </summary>
    public static (string Path, long Size) LargestSubtree(DataTree tree)
    {
        var sizes = Sample(tree);
        var children = sizes.Keys.ToLookup(node => tree[node].Parent);
        var top = children[DataTree.Root].DefaultIfEmpty(DataTree.Root).MaxBy(sizes.GetValueOrDefault);
        while (children[top].FirstOrDefault(child => 2 * sizes[child] > sizes[top]) is > 0 and var next)
            top = next;
        return (Encoding.UTF8.GetString(tree.PathOf(top)), sizes.GetValueOrDefault(top));
    }

    private static Dictionary<int, long> Sample(DataTree tree)
    {
        var step = Math.Max(tree.Count / MaxSamples, tree.PathBytes / MaxSampledPathBytes) + 1;

        // Random steps, because programs create their znodes in patterns.
        var (sizes, random) = (new Dictionary<int, long>(), new Prng(1));
        for (var node = DataTree.Root + 1; node < tree.End; node += 1 + (int)random.Below((2 * step) - 1))
        {
            if (!tree.InUse(node))
                continue;
            var size = step * tree.SizeOf(node, tree.PathOf(node));
            for (var above = node; above != DataTree.Root; above = tree[above].Parent)
                sizes[above] = sizes.GetValueOrDefault(above) + size;
        }

        return sizes;
    }
}
