using System.Text;

namespace Quoll.Core.Tree;

/// <summary>Lengths in characters, which Apache's metrics count. While all names are ASCII, no text is read.</summary>
internal sealed class NameLengths(DataTree tree)
{
    // For each parent of names that are not ASCII: their bytes minus their characters.
    private readonly Dictionary<int, long> _surplus = [];
    private bool _isAscii = true;

    /// <summary>The length of the path of a znode that exists.</summary>
    public int OfPath(ReadOnlySpan<byte> path) => _isAscii ? path.Length : Encoding.UTF8.GetCharCount(path);

    /// <summary>The lengths of the names of all children.</summary>
    public long OfChildren(int node)
    {
        if (tree[node].Branch == 0)
            return 0;
        ref var branch = ref tree.BranchOf(node);
        var bytes = branch.ListBytes - ((long)sizeof(int) * branch.ChildCount);
        return _isAscii ? bytes : bytes - _surplus.GetValueOrDefault(node);
    }

    /// <summary>A child was added (1) or removed (-1).</summary>
    public void OnChild(int parent, ReadOnlySpan<byte> name, int change)
    {
        if (Ascii.IsValid(name))
            return;
        var surplus = _surplus.GetValueOrDefault(parent) + (change * (name.Length - Encoding.UTF8.GetCharCount(name)));
        if (surplus == 0)
            _surplus.Remove(parent);
        else
            _surplus[parent] = surplus;
        _isAscii = _surplus.Count == 0;
    }
}
