using System.Text;
using Quoll.Client;
using Quoll.Core.Tree;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>The znodes of a restored state, as a client with all permissions would read them.</summary>
internal sealed class SavedTree(DataTree tree)
{
    public bool Contains(string path) => tree.Find(Encoding.UTF8.GetBytes(path)) > 0;

    /// <summary>Null if there is no such znode.</summary>
    public Visited? Find(string path) => tree.Find(Encoding.UTF8.GetBytes(path)) is > 0 and var node ? Read(node, path, 0) : null;

    /// <summary>Parents first and siblings by name, as in a walk through an ensemble.</summary>
    public IEnumerable<Visited> Walk(string root)
    {
        var next = new Stack<(int Node, string Path, int Depth)>([(tree.Find(Encoding.UTF8.GetBytes(root)), root, 0)]);
        while (next.TryPop(out var at))
        {
            var (node, path, depth) = at;
            yield return Read(node, path, depth);
            var children = new List<(int Node, string Path, int Depth)>();
            for (var child = tree.FirstChildOf(node); child != 0; child = tree[child].NextSibling)
                children.Add((child, Subtree.Join(path, Encoding.UTF8.GetString(tree.NameOf(child))), depth + 1));
            children.Sort((left, right) => string.CompareOrdinal(right.Path, left.Path));
            children.ForEach(next.Push);
        }
    }

    private Visited Read(int node, string path, int depth) => new(path, depth, tree.StatOf(node), [])
    {
        Data = tree.DataOf(node).ToArray(),
        IsDataNull = tree[node].DataLength < 0,
        Acl = AclEntry.FromRows(tree.Acls[tree[node].Acl].Entries),
        Kind = ZnodeCopy.KindOf(tree.PersistedStatOf(node).EphemeralOwner, tree.OwnerTypes) ?? default,
    };
}
