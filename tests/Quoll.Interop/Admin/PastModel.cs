namespace Quoll.Interop.Admin;

/// <summary>A history that keeps the whole tree of every moment, and says what an anonymous caller may see.</summary>
internal sealed class PastModel
{
    /// <summary>Change number N leads from tree N to tree N + 1.</summary>
    public List<Dictionary<string, Node>> Trees { get; } = [[]];

    public List<Change> Changes { get; } = [];

    public static bool IsWithin(string path, string top) => $"{path}/".StartsWith($"{top}/", StringComparison.Ordinal);

    public void Add(string kind, string path, Node? node)
    {
        Changes.Add(new Change(Zxid: 0, kind, path, node is null ? Trees.Count - 1 : Trees.Count));
        Trees.Add(new(Trees[^1]));
        if (node is null)
            Trees[^1].Remove(path);
        else
            Trees[^1][path] = node;
    }

    public bool IsOpenSince(string path, int moment) => !ClosedSince(moment).Contains(path);

    public bool ShowsName(string path, int moment, string below)
    {
        var above = ClosedSince(moment).Where(closed => closed != path && IsWithin(path, closed)).ToList();
        return path == below
            ? above.Count == 0 || IsOpenSince(path, moment)
            : !above.Exists(closed => IsWithin(closed, below));
    }

    private IEnumerable<string> ClosedSince(int moment) =>
        Trees.Skip(moment).SelectMany(tree => tree).Where(each => !each.Value.IsOpen).Select(each => each.Key);

    internal sealed record Node(string Data, bool IsOpen);

    /// <summary>The moment is the tree that has the znode: the one after the change, or before a delete.</summary>
    internal sealed record Change(long Zxid, string Kind, string Path, int Moment);
}
