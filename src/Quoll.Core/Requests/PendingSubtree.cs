using Quoll.Core.Tree;

namespace Quoll.Core.Requests;

/// <summary>Lists a subtree as it will be once the transactions under way are applied.</summary>
internal sealed class PendingSubtree(DataTree tree, PendingChanges pending, StepWork step)
{
    /// <summary>
    /// The work for one request, in bytes of paths. The size of the transaction is no bound: each part of a multi may
    /// search the znodes that earlier parts have deleted.
    /// </summary>
    private const long MaxWork = 16 * 1024 * 1024;

    /// <summary>The bytes of a logged delete besides its path: its type, its length, and the path's length.</summary>
    private const int DeleteOverhead = 3 * sizeof(int);

    private long _work;

    public void BeginRequest() => _work = 0;

    /// <summary>Returns an existing znode and all below it, children first; null if that exceeds a limit.</summary>
    /// <param name="root">The znode.</param>
    /// <param name="maxCount">The limit on znodes.</param>
    /// <param name="maxBytes">The limit on the size of their deletes in a transaction.</param>
    public List<byte[]>? TryList(byte[] root, long maxCount, long maxBytes)
    {
        List<byte[]> found = [];
        var (count, bytes) = (1L, 0L);
        if (!Fits(root))
            return null;
        for (var next = 0; next < found.Count && found.Count < count; next++)
        {
            if (!ChildrenInTree(found[next]).All(Fits))
                return null;
        }

        if (found.Count < count)
        {
            AddWork(pending.Capacity * (1L + (root.Length / 64)));
            if (!pending.PathsWith([.. root, (byte)'/']).Where(path => tree.Find(path) == 0).All(Fits))
                return null;
        }

        Invariant.Holds(found.Count == count);
        return [.. found.OrderByDescending(path => path.Length)];

        // Adds the znode, unless a transaction under way deletes it.
        bool Fits(byte[] path)
        {
            AddWork(DeleteOverhead + path.Length);
            if (pending.TryGet(path, out var view))
            {
                found.Add(path);
                count += view.ChildCount;
                bytes += DeleteOverhead + path.Length;
            }

            return count <= maxCount && bytes <= maxBytes && _work <= MaxWork;
        }
    }

    private void AddWork(long bytes)
    {
        _work += bytes;
        step.AddPaths(bytes);
    }

    private IEnumerable<byte[]> ChildrenInTree(byte[] path)
    {
        var first = tree.Find(path) is > 0 and var node ? tree.FirstChildOf(node) : 0;
        for (var child = first; child != 0; child = tree[child].NextSibling)
            yield return [.. path, (byte)'/', .. tree.NameOf(child)];
    }
}
