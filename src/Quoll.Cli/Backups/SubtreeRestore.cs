using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Backups;

/// <summary>
/// Brings a subtree of a restored state back into a running ensemble. Ephemeral znodes belong to sessions, and stay as they are.
/// </summary>
/// <param name="invocation">The command.</param>
/// <param name="saved">The restored znodes.</param>
/// <param name="from">The subtree's root there.</param>
/// <param name="into">Its root in the ensemble.</param>
internal sealed class SubtreeRestore(Invocation invocation, SavedTree saved, string from, string into)
{
    private const int MaxShown = 40;
    private readonly List<Visited> _extra = [];
    private readonly HashSet<string> _parentsOfEphemerals = [];
    private int _missing;
    private int _changed;

    /// <summary>Restore znodes that have changed.</summary>
    public bool Overwrites { get; init; }

    /// <summary>Delete znodes that the restored state does not have.</summary>
    public bool Deletes { get; init; }

    public async Task RunAsync()
    {
        if (saved.Find(from) is not { } root)
            throw new ShellException($"There was no {from} at that moment.");
        if (root.IsEphemeral)
            throw new ShellException($"{from} was ephemeral: it belonged to a session, and can't be restored. get --at shows its data.");
        var client = await invocation.ConnectAsync();
        var isThere = await client.ExistsAsync(into, invocation.Stop) is not null;
        await foreach (var difference in CompareAsync(client, isThere))
            Count(difference);
        var held = _extra.RemoveAll(znode => _parentsOfEphemerals.Contains(znode.Path));
        var todo = _missing + (Overwrites ? _changed : 0) + (Deletes ? _extra.Count : 0);
        invocation.Console.Note(
            $"{_missing} znodes are missing, {_changed} have changed{Hint("--overwrite", Overwrites)}, "
            + $"{_extra.Count} are newer{Hint("--delete", Deletes)}"
            + (held > 0 ? $"; {held} newer ones stay, because ephemeral znodes are below them" : ""));
        var done = 0;
        if (todo > 0)
        {
            invocation.Confirm($"Create, change or delete {todo} znodes at {client.Options.ConnectionString}?");
            await Copying.RunAsync(invocation, into, async writer => done = await RestoreAsync(client, writer, isThere));
        }

        invocation.Show(() => $"{done} znodes were restored", () => done);
    }

    // Suggests an option only if the running command has it.
    private string Hint(string option, bool isUsed) =>
        !isUsed && invocation.Parsed.CommandResult.Command.Options.Any(own => own.Name == option) ? $" ({option})" : "";

    private async IAsyncEnumerable<Difference> CompareAsync(ZooKeeperClient client, bool isThere)
    {
        var living = isThere
            ? Subtree.WalkAsync(client, into, SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop)
            : AsyncEnumerable.Empty<Visited>();
        var lasting = saved.Walk(from).Where(znode => !znode.IsEphemeral && !Subtree.IsOfServer(znode.Path));
        string? taken = null;
        await foreach (var difference in SubtreeDiff.CompareAsync((lasting.ToAsyncEnumerable(), from), (living, into)))
        {
            var path = PathOf(difference);
            if (difference.Right is { IsEphemeral: true })
                KeepAncestorsOf(taken = path);
            else if (!IsOfServer(client, path) && !IsBelow(path, taken) && Matters(difference))
                yield return difference;
        }
    }

    private static bool IsOfServer(ZooKeeperClient client, string path) => Subtree.IsOfServer(client.Root + path);

    private static bool IsBelow(string path, string? ephemeral) => ephemeral is not null && ZnodeCopy.IsWithin(path, ephemeral);

    private static bool Matters(Difference difference) =>
        difference is not { Left: { } then, Right: { } now } || !then.Data.AsSpan().SequenceEqual(now.Data) || !IsSame(then.Acl, now.Acl);

    // The server may hide the hashes in the living ACL.
    private static bool IsSame(IReadOnlyList<AclEntry> then, IReadOnlyList<AclEntry> now) =>
        then.Count == now.Count && then.Zip(now, (old, shown) => old == shown || Hide(old) == shown).All(isSame => isSame);

    private static AclEntry Hide(AclEntry entry) => entry.Scheme == "digest" ? entry with { Id = $"{entry.Id.Split(':')[0]}:x" } : entry;

    private void KeepAncestorsOf(string path)
    {
        for (var slash = path.LastIndexOf('/'); slash > 0; slash = path.LastIndexOf('/', slash - 1))
            _parentsOfEphemerals.Add(path[..slash]);
    }

    private void Count(Difference difference)
    {
        if (difference.Right is null)
            _missing++;
        else if (difference.Left is null)
            _extra.Add(difference.Right with { Data = [], Children = [] });
        else
            _changed++;
        var shown = _missing + _changed + _extra.Count;
        if (shown <= MaxShown)
        {
            var sign = difference.Right is null ? '+' : difference.Left is null ? '-' : '~';
            invocation.Console.Note($"{sign} {PathOf(difference)}{(difference.What.Length > 0 ? $": {difference.What}" : "")}");
        }
        else if (shown == MaxShown + 1)
        {
            invocation.Console.Note("...");
        }
    }

    private string PathOf(Difference difference) =>
        difference.Right?.Path ?? ZnodeCopy.PathIn(into, Subtree.Below(from, difference.Left!.Path));

    // Returns the number of znodes.
    private async Task<int> RestoreAsync(ZooKeeperClient client, SubtreeWriter writer, bool isThere)
    {
        var count = 0;
        await foreach (var difference in CompareAsync(client, isThere))
        {
            if (difference is { Left: { } missing, Right: null })
                await writer.CreateAsync(missing.CopyAt(PathOf(difference)));
            else if (Overwrites && difference is { Left: { } then, Right: { } now })
                await OverwriteAsync(writer, then, now);
            else
                continue;
            invocation.Console.Progress(++count, "znodes restored");
        }

        // Children come after their parents, so the reverse order is right. A znode that has changed since it was shown stays.
        var doomed = Deletes ? _extra.FindAll(znode => !_parentsOfEphemerals.Contains(znode.Path)) : [];
        foreach (var znode in Enumerable.Reverse(doomed))
            await writer.DeleteAsync(znode.Path, znode.Stat.Version);
        return count + doomed.Count;
    }

    private static async Task OverwriteAsync(SubtreeWriter writer, Visited then, Visited now)
    {
        if (!then.Data.AsSpan().SequenceEqual(now.Data))
            await writer.SetAsync(now.Path, then.Data, now.Stat.Version);
        if (!IsSame(then.Acl, now.Acl))
            writer.SetAcl(now.Path, then.Acl);
    }
}
