using System.Text;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>
/// The rule of <see cref="NameGuard"/> for paths in the log. An ancestor that was deleted since counts with the ACLs
/// that it had; if the files do not have them, its children stay hidden.
/// </summary>
internal sealed class LoggedNames(DataDirectory directory, PeerLoop loop)
{
    private static readonly AclList Closed = new([new AclRow(Permissions.None, "world", "anyone")]);

    /// <summary>Returns those of the paths that the caller may be told.</summary>
    /// <param name="paths">Paths that were changed.</param>
    /// <param name="since">The oldest of their changes.</param>
    /// <param name="below">A path that the caller has named, and so knows; empty for none.</param>
    /// <param name="identities">The caller's identities.</param>
    /// <param name="stop">The caller has left.</param>
    public async Task<HashSet<string>> ShownAsync(
        IReadOnlyCollection<string> paths, Zxid since, string below, ProvedIdentity[] identities, CancellationToken stop)
    {
        var guards = paths.SelectMany(NameGuard.AncestorsOf).Concat(paths.Where(path => path == below)).ToHashSet();
        var (open, gone, last) = await loop.AskAsync(peer => Sort(peer.Introspection, guards, since, identities));
        if (gone.Count > 0)
        {
            var former = await ChangeReader.ReadFilesAsync(() => ReadAcls(gone, since, last, stop), stop);
            open.UnionWith(await loop.AskAsync(peer => OpenAmong(former, new NameGuard(peer.Introspection, identities))));
        }

        return [.. paths.Where(path => NameGuard.AncestorsOf(path).All(open.Contains) || GuardsBelow(below, path).All(open.Contains))];
    }

    private static IEnumerable<string> GuardsBelow(string below, string path) =>
        path == below ? [below] : NameGuard.AncestorsOf(path).Where(ancestor => ancestor.Length >= below.Length);

    private static List<string> OpenAmong(ILookup<string, AclRow[]> acls, NameGuard guard) =>
        [.. acls.Where(znode => znode.All(acl => guard.MayList(new AclList(acl)))).Select(znode => znode.Key)];

    // A znode that was created meanwhile may have had a predecessor with another ACL.
    private static (HashSet<string> Open, HashSet<string> Gone, Zxid Last) Sort(
        Introspection about, HashSet<string> paths, Zxid since, ProvedIdentity[] identities)
    {
        var (guard, open, gone) = (new NameGuard(about, identities), new HashSet<string>(), new HashSet<string>());
        if (guard.MayList(Closed))
            return (paths, gone, about.LastProcessed);
        foreach (var path in paths)
        {
            var node = about.Tree.Find(Encoding.UTF8.GetBytes(path));
            if (node != 0 && !guard.MayList(node))
                continue;
            var hasLasted = node != 0 && about.Tree.PersistedStatOf(node).Czxid <= since.Value;
            (hasLasted ? open : gone).Add(path);
        }

        return (open, gone, about.LastProcessed);
    }

    // Reads the snapshot only for znodes that the log does not create first.
    private ILookup<string, AclRow[]> ReadAcls(HashSet<string> paths, Zxid since, Zxid last, CancellationToken stop)
    {
        var source = new BackupSource(directory.Snapshots, directory.Logs);
        var snapshot = directory.Usable.NewestFirst(name => name < since).FirstOrDefault()
            ?? directory.Usable.NewestFirst(name => name <= last).LastOrDefault();
        var (acls, older, met) = (new List<(string Path, AclRow[] Acl)>(), new HashSet<string>(paths), new HashSet<string>());
        var isWhole = snapshot is not null && source.Read(snapshot.Zxid, last, (_, txn) =>
        {
            stop.ThrowIfCancellationRequested();
            foreach (var change in LoggedChange.In(txn, paths).Where(change => paths.Contains(change.Path ?? "")))
            {
                if (met.Add(change.Path!) && change.Kind == "create")
                    older.Remove(change.Path!);
                if (change.Acl is { } acl)
                    acls.Add((change.Path!, acl));
            }

            return true;
        });
        if (!isWhole)
            return acls.Take(0).ToLookup(each => each.Path, each => each.Acl);
        var earlier = new EarlierZnodes(older, new Zxid(last.Value + 1), stop);
        earlier.ReadSnapshot(source, snapshot!.Path);
        acls.AddRange(older.Select(path => (path, earlier.Find(path)?.Acl ?? Closed.Entries)));
        return acls.ToLookup(each => each.Path, each => each.Acl);
    }
}
