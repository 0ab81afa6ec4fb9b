using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>A znode to delete, with the parts of its stat that show whether it has changed since the walk.</summary>
/// <param name="Path">The znode's path.</param>
/// <param name="Mzxid">Unlike the version, this also differs if the znode was deleted and created again.</param>
/// <param name="Aversion">The version of its ACL.</param>
/// <param name="Counter">The number of children ever created in it, which deleting them does not change.</param>
internal readonly record struct PlannedDelete(string Path, long Mzxid, int Aversion, int Counter)
{
    public static PlannedDelete Of(string path, in Stat stat) =>
        new(path, stat.Mzxid, stat.Aversion, (int)ZnodeCopy.CounterOf(stat));
}

/// <summary>
/// The znodes that <c>find --delete</c> will delete. For most of them, it keeps only the path and 24 bytes.
/// </summary>
internal sealed class DeletionPlan
{
    // The znodes from the root to the current one.
    private readonly Stack<OpenZnode> _open = new();

    // The pzxid of each planned znode that has lost a child.
    private readonly Dictionary<string, long> _childChanges = [];

    // The last transaction that is known to precede the limit of --older.
    private long _lastOld;

    private DeletionPlan(string root) => Root = root;

    public string Root { get; }

    /// <summary>The znodes to delete, children before their parents.</summary>
    public List<PlannedDelete> Deletes { get; } = [];

    /// <summary>The number of matches below the root that are ephemeral, unreadable, in use, or above one that
    /// stays.</summary>
    public int Spared { get; private set; }

    /// <summary>Walks the whole subtree, except the server's own znodes. It changes nothing.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="root">The top of the subtree.</param>
    /// <param name="matches">The conditions.</param>
    /// <param name="oldBefore">The limit of <c>--older</c> as an <c>mtime</c>; null without that option.</param>
    public static async Task<DeletionPlan> MakeAsync(
        Invocation invocation, string root, Func<Visited, bool> matches, long? oldBefore)
    {
        var (client, plan) = (await invocation.ConnectAsync(), new DeletionPlan(root));
        await client.SyncAsync(root, invocation.Stop);
        await foreach (var visited in ReadableWalk.OfAsync(invocation, root, ChildrenOf))
        {
            if (visited.Stat.Mtime < oldBefore)
                plan._lastOld = Math.Max(plan._lastOld, visited.Stat.Mzxid);
            plan.LeaveUpTo(visited.Depth);
            plan._open.Push(new OpenZnode(visited, visited.Depth > 0 && !IsOfServer(visited) && matches(visited)));
        }

        plan.LeaveUpTo(0);
        if (oldBefore is not null)
            plan.SpareParentsInUse();
        return plan;

        string[] ChildrenOf(Visited parent) => IsOfServer(parent) ? [] : parent.Children;

        bool IsOfServer(Visited znode) => Subtree.IsOfServer(Paths.Join(client.Root, znode.Path));
    }

    /// <summary>Tells the user what the plan contains, and asks unless it is empty.</summary>
    /// <exception cref="ShellException">The user did not confirm.</exception>
    public void Confirm(Invocation invocation)
    {
        if (Spared > 0)
        {
            invocation.Console.Note($"Sparing {Plural.Of(Spared, "match", "matches")}: "
                + "ephemeral or unreadable znodes, parents of znodes that stay, or with --older, "
                + "parents whose children may have changed since that time.");
        }

        if (_childChanges.Count > 0)
        {
            invocation.Console.Note(
                $"This includes {Plural.Of(_childChanges.Count, "znode")} whose children come and go, such as "
                + $"{_childChanges.Keys.First()}. Such a znode may be a queue or a lock that a running client will "
                + "use again. That client would then fail, or lose items.");
        }

        if (Deletes.Count > 0)
            invocation.Confirm($"Delete {Plural.Of(Deletes.Count, "znode")} below {Root}?");
    }

    // A znode is decided when the walk leaves it, because only then is it known whether a descendant stays.
    private void LeaveUpTo(int depth)
    {
        while (_open.Count > depth)
        {
            var left = _open.Pop();
            if (left.IsMatch && !left.MustStay)
            {
                Add(left.Znode);
                continue;
            }

            Spared += left.IsMatch ? 1 : 0;
            if (_open.TryPeek(out var parent))
                parent.MustStay = true;
        }
    }

    private void Add(Visited znode)
    {
        Deletes.Add(PlannedDelete.Of(znode.Path, znode.Stat));

        // If no child was ever deleted, the children themselves show whether the znode is in use.
        if (znode.Stat.Cversion != znode.Stat.NumChildren)
            _childChanges[znode.Path] = znode.Stat.Pzxid;
    }

    // Children do not change their parent's mtime, so a busy queue looks old. Their last change has only a zxid, and no
    // time. It is known to be old only if an old znode was modified no earlier.
    private void SpareParentsInUse()
    {
        var staying = _childChanges.Where(each => each.Value > _lastOld).Select(each => each.Key).ToHashSet();
        foreach (var path in staying.ToList())
        {
            var parent = ZnodePath.ParentOf(path);
            while (parent.Length > Root.Length && staying.Add(parent))
                parent = ZnodePath.ParentOf(parent);
        }

        foreach (var path in staying)
            _childChanges.Remove(path);
        Spared += Deletes.RemoveAll(planned => staying.Contains(planned.Path));
    }

    private sealed record OpenZnode(Visited Znode, bool IsMatch)
    {
        public bool MustStay { get; set; } = Znode.IsEphemeral || Znode.IsListRefused;
    }
}
