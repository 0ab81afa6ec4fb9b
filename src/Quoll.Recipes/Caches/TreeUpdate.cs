using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Caches;

/// <summary>Reads changed znodes, or everything, and updates the tree.</summary>
internal sealed class TreeUpdate(string root, TreeReader reader, TreeInbox inbox)
{
    private const int Doubts = 3;
    private bool _isInDoubt;
    private int _doubts = Doubts;

    /// <param name="paths">The paths to read; null for everything.</param>
    /// <param name="edit">The tree to update.</param>
    /// <param name="cancellation">Cancels the reads.</param>
    public ValueTask ApplyAsync(IReadOnlyCollection<string>? paths, TreeEdit edit, CancellationToken cancellation) =>
        paths is null ? ReadAllAsync(edit, cancellation) : ReadSomeAsync(paths, edit, cancellation);

    private async ValueTask ReadAllAsync(TreeEdit edit, CancellationToken cancellation)
    {
        reader.Forget();
        edit.Put(root, (await reader.LoadAsync([root], cancellation).ConfigureAwait(false)).SingleOrDefault());
        if (_isInDoubt)
            _doubts = edit.Changes.Exists(change => change.Path != root) ? Doubts : _doubts - 1;
        _isInDoubt = false;
    }

    private async ValueTask ReadSomeAsync(IReadOnlyCollection<string> paths, TreeEdit edit, CancellationToken cancellation)
    {
        var listed = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var (path, read) in reader.ReadAsync(paths, cancellation).ConfigureAwait(false))
        {
            // A parent's list of children has updated this znode meanwhile, and this result may be older: read the znode again.
            if (listed.Count > 0 && ZnodePaths.UpTo(root, path).Any(listed.Contains))
            {
                inbox.Add(path);
                continue;
            }

            var old = edit.Find(path);
            if (read is not { } found)
            {
                edit.Put(path, null);
                continue;
            }

            edit.Put(path, old?.With(found.Znode) ?? new CachedZnode(path, found.Znode, CachedZnode.NoChildren));
            if (reader.SetsWatches)
                await ReadChildrenAsync(path, found.Names, edit, listed, cancellation).ConfigureAwait(false);
        }

        DoubtEventsAtRoot(paths, edit);
    }

    // Without a recursive watch, the list of children shows which znodes were created and deleted.
    private async ValueTask ReadChildrenAsync(
        string path, string[] names, TreeEdit edit, HashSet<string> listed, CancellationToken cancellation)
    {
        var before = edit.Find(path)?.Children ?? CachedZnode.NoChildren;
        var there = names.ToHashSet(StringComparer.Ordinal);
        foreach (var child in before.Values.Where(child => !there.Contains(child.Name)))
        {
            edit.Put(child.Path, null);
            listed.Add(child.Path);
        }

        var added = names.Where(name => !before.ContainsKey(name)).Select(name => ZnodePaths.Join(path, name))
            .Where(reader.Keeps).ToList();
        foreach (var child in await reader.LoadAsync(added, cancellation).ConfigureAwait(false))
            edit.Put(child.Path, child);
        listed.UnionWith(added);
    }

    // Some servers name the watched path in events about znodes below it. So if the root was reported but has not changed, read everything.
    // If that finds no change below the root three times in a row, this server does not do so: the root merely changed faster than it was
    // read.
    private void DoubtEventsAtRoot(IReadOnlyCollection<string> paths, TreeEdit edit)
    {
        if (reader.SetsWatches || _doubts == 0 || !paths.Contains(root) || edit.Changes.Exists(change => change.Path == root))
            return;
        _isInDoubt = true;
        inbox.AddAll();
    }
}
