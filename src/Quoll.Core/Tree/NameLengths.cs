using System.Runtime.CompilerServices;
using System.Text;

namespace Quoll.Core.Tree;

/// <summary>Lengths in characters, which Apache's metrics count. Only text that is not ASCII is read.</summary>
internal sealed class NameLengths(DataTree tree)
{
    // For each parent of names that are not ASCII: their bytes minus their characters.
    private readonly Dictionary<int, long> _surplus = [];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int OfPath(in ZnodeRow znode, ReadOnlySpan<byte> path) => znode.HasWidePath ? Of(path) : path.Length;

    /// <summary>The lengths of the names of all children.</summary>
    public long OfChildren(int node)
    {
        if (tree[node].Branch == 0)
            return 0;
        ref var branch = ref tree.BranchOf(node);
        var bytes = branch.ListBytes - ((long)sizeof(int) * branch.ChildCount);
        return _surplus.Count > 0 && _surplus.TryGetValue(node, out var surplus) ? bytes - surplus : bytes;
    }

    /// <summary>A child was added (1) or removed (-1).</summary>
    public void OnChild(int parent, ReadOnlySpan<byte> name, int change)
    {
        var surplus = _surplus.GetValueOrDefault(parent) + (change * (name.Length - Of(name)));
        if (surplus == 0)
            _surplus.RemoveAndShrink(parent);
        else
            _surplus[parent] = surplus;
    }

    // Inlined, the decoder slows down the reads of ASCII paths, too.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int Of(ReadOnlySpan<byte> text) => Encoding.UTF8.GetCharCount(text);
}
