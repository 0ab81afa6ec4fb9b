using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Core.Forwarding;

/// <summary>
/// Periodically finds empty containers, idle <see cref="SignedPath"/>s and expired TTL nodes, and deletes them at a
/// limited rate (<c>ContainerManager</c>). Each deletion is checked again when it is proposed.
/// </summary>
internal sealed class ContainerReaper(Database database, LeaderRoute route)
{
    /// <summary>The longest time between two calls of a server that runs normally, in milliseconds.</summary>
    private const int MaxStepMs = 1000;
    private readonly Queue<byte[]> _candidates = new();
    private Instant? _nextCheck;
    private Instant _nextRemoval;
    private Search _search;

    public void Advance(Instant now, long wallClock)
    {
        var options = database.Options;
        _nextCheck ??= now + options.ContainerCheckInterval;
        if (now >= _nextCheck && _search == Search.Done && _candidates.Count == 0)
        {
            _nextCheck = now + options.ContainerCheckInterval;
            (_search, database.Tree.Owned.Cursor) = (Search.Containers, database.Tree.Owned.FirstContainer);
            _nextRemoval = now;
        }

        if (_search != Search.Done && _candidates.Count == 0)
            Collect(wallClock);

        // While the disk is full, no time for deletions is saved up.
        if (now - _nextRemoval > MaxStepMs)
            _nextRemoval = now;

        // One step deletes at most 100 znodes, even at an unlimited rate, so that requests are not held up.
        var interval = options.ContainerMaxPerMinute <= 0 ? 0 : 60_000 / options.ContainerMaxPerMinute;
        for (var budget = 100; budget > 0 && now >= _nextRemoval && _candidates.TryDequeue(out var path); budget--)
        {
            route.DeleteContainer(path);
            _nextRemoval += interval;
        }
    }

    // Searches as many znodes as one step may: a million take a third of a second.
    private void Collect(long wallClock)
    {
        var (tree, owned, work) = (database.Tree, database.Tree.Owned, new StepWork());
        while (_search != Search.Done && !work.IsAtLimit)
        {
            var node = owned.Cursor;
            if (node == 0)
            {
                _search = _search == Search.Containers ? Search.Ttl : Search.Done;
                owned.Cursor = _search == Search.Ttl ? owned.FirstTtl : 0;
                continue;
            }

            owned.Cursor = tree.BranchOf(node).NextOwned;
            work.Add(1);
            if (!IsDue(node, wallClock))
                continue;
            var path = tree.PathOf(node);
            _candidates.Enqueue(path.ToArray());
            work.AddPaths(path.Length);
        }
    }

    private bool IsDue(int node, long wallClock)
    {
        var (tree, neverUsed) = (database.Tree, database.Options.ContainerMaxNeverUsed);
        ref var branch = ref tree.BranchOf(node);
        if (branch.ChildCount > 0)
            return false;
        var age = wallClock - tree[node].Mtime;
        if (branch.EphemeralOwner == 0)
            return tree.IsSigned(node) && (branch.Cversion != 0 || age > SignedPath.MaxNeverUsed);
        return _search == Search.Containers
            ? branch.Cversion > 0 || (neverUsed > 0 && age > neverUsed)
            : tree.OwnerTypes.TtlOf(branch.EphemeralOwner) is > 0 and var ttl && age > ttl;
    }

    private enum Search
    {
        Done,
        Containers,
        Ttl,
    }
}
