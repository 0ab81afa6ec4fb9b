using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Shell;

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
/// The znodes that <c>find --delete</c> will delete. It keeps only the path and 24 bytes for each of them.
/// </summary>
internal sealed class DeletionPlan
{
    // The znodes from the root to the current one.
    private readonly Stack<OpenZnode> _open = new();
    private readonly string _root;
    private int _emptied;
    private string? _firstEmptied;

    private DeletionPlan(string root) => _root = root;

    /// <summary>The znodes to delete, children before their parents.</summary>
    public List<PlannedDelete> Deletes { get; } = [];

    /// <summary>The number of matches below the root that are ephemeral, unreadable, or above one that stays.</summary>
    public int Spared { get; private set; }

    /// <summary>Walks the whole subtree, except the server's own znodes. It changes nothing.</summary>
    public static async Task<DeletionPlan> MakeAsync(Invocation invocation, string root, Func<Visited, bool> matches)
    {
        var (client, plan, count) = (await invocation.ConnectAsync(), new DeletionPlan(root), 0);
        await client.SyncAsync(root, invocation.Stop);
        await foreach (var visited in ReadableWalk.OfAsync(invocation, root, ChildrenOf))
        {
            invocation.Console.Progress(++count, "znodes read");
            plan.LeaveUpTo(visited.Depth);
            plan._open.Push(new OpenZnode(visited, visited.Depth > 0 && !IsOfServer(visited) && matches(visited)));
        }

        plan.LeaveUpTo(0);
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
                + "ephemeral or unreadable znodes, or parents of znodes that stay.");
        }

        // Children do not change their parent's mtime, so a busy queue looks old while it is empty.
        if (_emptied > 0)
        {
            invocation.Console.Note(
                $"This includes {Plural.Of(_emptied, "empty znode")} that had children, such as {_firstEmptied}. "
                + "Such a znode may be a queue or a lock in use, whose sequence numbers would restart at 0.");
        }

        if (Deletes.Count > 0)
            invocation.Confirm($"Delete {Plural.Of(Deletes.Count, "znode")} below {_root}?");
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
        if (znode.Stat is not { NumChildren: 0, Cversion: not 0 })
            return;
        _emptied++;
        _firstEmptied ??= znode.Path;
    }

    private sealed record OpenZnode(Visited Znode, bool IsMatch)
    {
        public bool MustStay { get; set; } = Znode.IsEphemeral || Znode.IsListRefused;
    }
}
