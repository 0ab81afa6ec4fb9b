using System.Runtime.CompilerServices;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>The parts of each znode that the shell reads, besides its children and stat.</summary>
[Flags]
internal enum SubtreeParts
{
    None = 0,
    Data = 1,
    Acl = 2,

    /// <summary>Include znodes that this session may not read. Without this flag, such a znode ends the walk with an exception.</summary>
    Refused = 4,
}

/// <summary>A znode of a subtree.</summary>
/// <param name="Path">The znode's path.</param>
/// <param name="Depth">The znode's level; the root of the subtree has level 0.</param>
/// <param name="Stat">Its stat.</param>
/// <param name="Children">The names of its children, in order.</param>
internal sealed record Visited(string Path, int Depth, Stat Stat, string[] Children)
{
    public string Name => Path[(Path.LastIndexOf('/') + 1)..];

    public byte[] Data { get; init; } = [];

    /// <summary>The znode has no data at all, not even an empty array.</summary>
    public bool IsDataNull { get; init; }

    public IReadOnlyList<AclEntry> Acl { get; init; } = [];

    /// <summary>This session may not list the children, so <see cref="Children"/> is empty.</summary>
    public bool IsListRefused { get; init; }

    /// <summary>This session may not read the ACL.</summary>
    public bool IsAclRefused { get; init; }

    public bool IsEphemeral => Stat.EphemeralOwner != 0;

    /// <summary>The mode and the time to live. Servers do not tell these to clients, so what a client has read is persistent.</summary>
    public CreateOptions Kind { get; init; }

    public ZnodeCopy CopyAt(string path)
    {
        var copy = new ZnodeCopy(path, IsDataNull ? null : Data, Acl)
        {
            Kind = Kind,
            IsEphemeral = IsEphemeral,
            IsLockPath = SignedPath.Matches(Stat),
            Counter = ZnodeCopy.CounterOf(Stat),
        };
        return copy.Sequence == ZnodeCopy.SequenceOf(Path) ? copy : copy.WithGuessedSequence();
    }
}

/// <summary>Reads a znode and all below it: parents before their children, and siblings in the order of their names.</summary>
internal static class Subtree
{
    private const int ListsAhead = 8192;
    private const int WholesAhead = 1024;
    private const SubtreeParts Contents = SubtreeParts.Data | SubtreeParts.Acl;

    /// <summary>
    /// Reads ahead within fixed budgets (<see cref="ReadAhead"/>, <see cref="DataAhead"/>). A znode that is deleted
    /// meanwhile is omitted.
    /// </summary>
    /// <exception cref="NoNodeException">The root does not exist.</exception>
    public static IAsyncEnumerable<Visited> WalkAsync(
        ZooKeeperClient client, string root, SubtreeParts parts, CancellationToken stop) =>
        WalkAsync(client, root, parts, null, stop);

    /// <summary>Walks only the children that <paramref name="childrenOf"/> returns, in that order.</summary>
    public static async IAsyncEnumerable<Visited> WalkAsync(
        ZooKeeperClient client, string root, SubtreeParts parts, Func<Visited, string[]>? childrenOf,
        [EnumeratorCancellation] CancellationToken stop)
    {
        var (hasRoot, budget) = (false, BudgetOf(parts));
        childrenOf ??= parent => parent.Children;
        var walk = new ReadAhead(path => new Pending(client, path, parts, stop), childrenOf, budget).WalkAsync(root);
        if (parts.HasFlag(SubtreeParts.Data))
        {
            var requester = new NoRetry(client, stop);
            walk = new DataAhead(requester, path => new(client, path, parts, stop), budget).WalkAsync(walk);
        }

        await foreach (var visited in walk)
        {
            hasRoot = true;
            yield return visited;
        }

        if (!hasRoot)
            throw new NoNodeException(root, $"There is no {root}.");
    }

    /// <summary>The most znodes that a walk reads ahead. It reads fewer with their data or ACLs.</summary>
    public static int BudgetOf(SubtreeParts parts) => (parts & Contents) == 0 ? ListsAhead : WholesAhead;

    public static string Join(string parent, string name) => string.Concat(parent == "/" ? "" : parent, "/", name);

    /// <summary>The part of a path below the root of a subtree: empty for the root, else it begins with a slash.</summary>
    public static string Below(string root, string path) => path == root ? "" : path[(root == "/" ? 0 : root.Length)..];

    /// <summary>True for znodes that belong to the servers. Commands for whole subtrees leave them unchanged.</summary>
    public static bool IsOfServer(string path) => ZnodeCopy.IsOfServer(path);

    /// <summary>
    /// A znode that the walk has not reached yet. Its requests are sent ahead, so that the replies have usually arrived by then.
    /// </summary>
    private sealed class Pending(ZooKeeperClient client, string path, SubtreeParts parts, CancellationToken stop)
        : IRequestedZnode
    {
#pragma warning disable CA2012 // It is awaited once, in EndAsync. If the reply has arrived by then, this avoids a task.
        private readonly ValueTask<ZnodeChildren?> _children = client.TryGetChildrenAsync(path, stop);
#pragma warning restore CA2012

        // An ACL is short, so it needs no second stage unless it must be read after the data.
        private readonly RequestedContents? _acl =
            (parts & Contents) == SubtreeParts.Acl ? new RequestedContents(client, path, parts, stop) : null;

        public async ValueTask<Visited?> EndAsync(int depth)
        {
            Visited visited;
            try
            {
                if (await _children is not { } children)
                    return null;
                Array.Sort(children.Names, string.CompareOrdinal);
                visited = new Visited(path, depth, children.Stat, children.Names);
            }
            catch (NoAuthException) when (parts.HasFlag(SubtreeParts.Refused))
            {
                visited = new Visited(path, depth, default, []) { IsListRefused = true };
            }

            return _acl is null ? visited : await _acl.AddToAsync(visited);
        }
    }
}
