using System.Text;
using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Subtrees;

namespace Quoll.Cli.Backups;

/// <summary>
/// Brings a subtree of a restored state back into a running ensemble. Ephemeral znodes belong to sessions, and stay as they are.
/// </summary>
/// <param name="invocation">The command.</param>
/// <param name="tree">The restored znodes.</param>
/// <param name="from">The subtree's root there.</param>
/// <param name="into">Its root in the ensemble.</param>
internal sealed class SubtreeRestore(Invocation invocation, DataTree tree, string from, string into)
{
    private const int MostShown = 40;
    private const int MostAtOnce = 200;
    private const int MostBytesAtOnce = 200_000;
    private readonly List<string> _extra = [];
    private readonly OrderedWrites _writes = new();
    private Transaction _next = new();
    private int _nextBytes;
    private int _missing;
    private int _changed;

    /// <summary>Restore znodes that have changed.</summary>
    public bool Overwrites { get; init; }

    /// <summary>Delete znodes that the restored state does not have.</summary>
    public bool Deletes { get; init; }

    public async Task RunAsync()
    {
        var root = tree.Find(Encoding.UTF8.GetBytes(from));
        if (root == 0)
            throw new ShellException($"The backup has no {from} at that time.");
        var client = await invocation.ConnectAsync();
        await foreach (var difference in CompareAsync(client, root))
            Count(difference);
        var todo = _missing + (Overwrites ? _changed : 0) + (Deletes ? _extra.Count : 0);
        invocation.Console.Note(
            $"{_missing} znodes are missing, {_changed} have changed{(Overwrites ? "" : " (--overwrite)")}, "
            + $"{_extra.Count} are newer{(Deletes ? "" : " (--delete)")}");
        if (todo > 0)
        {
            invocation.Confirm($"Create, change or delete {todo} znodes?");
            if (into != "/")
                await WriteCommands.CreateParentsAsync(client, into, invocation.Stop);
            await foreach (var difference in CompareAsync(client, root))
                await RestoreAsync(client, difference);

            // Children come after their parents, so the reverse order is right.
            foreach (var path in Deletes ? Enumerable.Reverse(_extra) : [])
                await AddAsync(client, _next.Delete(path), path.Length);
            await SendAsync(client);
            await _writes.FinishAsync();
        }

        invocation.Show(() => $"{todo} znodes were restored", () => todo);
    }

    private async IAsyncEnumerable<Difference> CompareAsync(ZooKeeperClient client, int root)
    {
        var living = await client.ExistsAsync(into, invocation.Stop) is null
            ? AsyncEnumerable.Empty<Visited>()
            : Subtree.WalkAsync(client, into, SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop);
        await foreach (var difference in SubtreeDiff.CompareAsync((Saved(root).ToAsyncEnumerable(), from), (living, into)))
        {
            if (difference is not ({ Left.IsEphemeral: true } or { Right.IsEphemeral: true }) && !Subtree.IsOfServer(PathOf(difference)))
                yield return difference;
        }
    }

    private void Count(Difference difference)
    {
        if (difference.Right is null)
            _missing++;
        else if (difference.Left is null)
            _extra.Add(difference.Right.Path);
        else
            _changed++;
        var shown = _missing + _changed + _extra.Count;
        if (shown <= MostShown)
        {
            var sign = difference.Right is null ? '+' : difference.Left is null ? '-' : '~';
            invocation.Console.Note($"{sign} {PathOf(difference)}{(difference.What.Length > 0 ? $": {difference.What}" : "")}");
        }
        else if (shown == MostShown + 1)
        {
            invocation.Console.Note("...");
        }
    }

    private string PathOf(Difference difference) => difference.Right?.Path ?? PathOf(difference.Left!);

    private string PathOf(Visited saved) => Subtree.Below(from, saved.Path) switch
    {
        "" => into,
        var below when into == "/" => below,
        var below => into + below,
    };

    private async ValueTask RestoreAsync(ZooKeeperClient client, Difference difference)
    {
        if (difference is { Left: { } missing, Right: null })
        {
            var path = PathOf(missing);
            await AddAsync(client, _next.Create(path, missing.Data, OptionsOf(missing)), path.Length + missing.Data.Length);
        }
        else if (Overwrites && difference is { Left: { } saved, Right: { } living })
        {
            await AddAsync(client, _next.Set(living.Path, saved.Data, living.Stat.Version), living.Path.Length + saved.Data.Length);
            if (!saved.Acl.SequenceEqual(living.Acl))
                await _writes.AddAsync(client.SetAclAsync(living.Path, saved.Acl, cancellationToken: invocation.Stop).AsTask());
        }
    }

    // One transaction for many znodes: a server logs and answers it as fast as one for a single znode.
    private async ValueTask AddAsync(ZooKeeperClient client, Transaction next, int bytes)
    {
        _nextBytes += bytes;
        if (next.Count >= MostAtOnce || _nextBytes >= MostBytesAtOnce)
            await SendAsync(client);
    }

    private async ValueTask SendAsync(ZooKeeperClient client)
    {
        if (_next.Count > 0)
            await _writes.AddAsync(client.CommitAsync(_next, invocation.Stop).AsTask());
        (_next, _nextBytes) = (new Transaction(), 0);
        invocation.Console.Progress($"{_writes.Done * MostAtOnce} znodes restored");
    }

    private CreateOptions OptionsOf(Visited saved)
    {
        var owner = tree.PersistedStatOf(tree.Find(Encoding.UTF8.GetBytes(saved.Path))).EphemeralOwner;
        return tree.OwnerTypes.KindOf(owner) switch
        {
            OwnerKind.Container => saved.AsCreated with { Mode = CreateMode.Container },
            OwnerKind.Ttl => saved.AsCreated with
            {
                Mode = CreateMode.PersistentTtl,
                Ttl = TimeSpan.FromMilliseconds(tree.OwnerTypes.TtlOf(owner)),
            },
            _ => saved.AsCreated,
        };
    }

    // Parents first and siblings by name, as in a walk through an ensemble.
    private IEnumerable<Visited> Saved(int root)
    {
        var next = new Stack<(int Node, string Path, int Depth)>([(root, from, 0)]);
        while (next.TryPop(out var at))
        {
            var (node, path, depth) = at;
            yield return new Visited(path, depth, tree.StatOf(node), [])
            {
                Data = tree.DataOf(node).ToArray(),
                IsDataNull = tree[node].DataLength < 0,
                Acl = [.. tree.Acls[tree[node].Acl].Entries.Select(row => new AclEntry(row.Permissions, row.Scheme!, row.Name!))],
            };
            var children = new List<(int Node, string Path, int Depth)>();
            for (var child = tree.FirstChildOf(node); child != 0; child = tree[child].NextSibling)
                children.Add((child, Subtree.Join(path, Encoding.UTF8.GetString(tree.NameOf(child))), depth + 1));
            children.Sort((left, right) => string.CompareOrdinal(right.Path, left.Path));
            children.ForEach(next.Push);
        }
    }
}
