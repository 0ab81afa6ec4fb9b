using System.Text;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Protocol;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>Finds a caller's <see cref="PastRights"/> for some paths. An unknown ACL counts as closed.</summary>
internal sealed class RightsReader(DataDirectory directory, PeerLoop loop)
{
    private readonly BackupSource _source = BackupSource.Of(directory);

    /// <param name="paths">The result covers the data of these znodes and the names of their children.</param>
    /// <param name="since">It covers the time from just before this transaction.</param>
    /// <param name="below">A path that the caller has named; empty for none.</param>
    /// <param name="identities">The caller's identities.</param>
    /// <param name="stop">The caller has left.</param>
    public async Task<PastRights> ReadAsync(
        IEnumerable<string> paths, Zxid since, string below, ProvedIdentity[] identities, CancellationToken stop)
    {
        var acls = new LoggedAcls(await loop.AskAsync(peer => peer.Introspection.Access), identities, below);
        if (!acls.AreLimited)
            return acls.Rights;
        var all = paths.SelectMany(path => NameGuard.AncestorsOf(path).Append(path)).ToHashSet();
        var (changed, last) = await loop.AskAsync(peer =>
            (ReadTree(peer.Introspection, all, since, identities, acls.Rights), peer.LastProcessed));
        if (changed.Count == 0)
            return acls.Rights;
        await OwnLog.AwaitAsync(loop, last, stop);
        var knownAfter = await ChangeReader.ReadFilesAsync(
            () => ReadFiles(acls, [.. changed.Keys], since, last, stop), stop);
        foreach (var (path, sameAfter) in changed)
            acls.Rights.HideUpTo(path, new LogPosition(Math.Min(sameAfter, knownAfter.Value), int.MaxValue));
        return acls.Rights;
    }

    // Returns the paths that need the files, each with a zxid after which it has certainly had its present ACL.
    private static Dictionary<string, long> ReadTree(
        Introspection about, HashSet<string> paths, Zxid since, ProvedIdentity[] identities, PastRights rights)
    {
        var (guard, changed) = (new NameGuard(about, identities), new Dictionary<string, long>());
        var hasNewAcls = about.AclChanges.MayHaveChanged(
            new Zxid(since.Value - 1), path => paths.Contains(Encoding.UTF8.GetString(path)));
        foreach (var path in paths)
        {
            var node = about.Tree.Find(Encoding.UTF8.GetBytes(path));
            var stat = node == 0 ? default : about.Tree.PersistedStatOf(node);
            if (node != 0 && !guard.MayList(node))
                rights.Close(path);
            else if (node == 0 || (hasNewAcls && stat.Aversion != 0))
                changed[path] = long.MaxValue;
            else if (stat.Czxid >= since.Value)
                changed[path] = stat.Czxid;
        }

        return changed;
    }

    // Returns the zxid after which the files have every ACL. After a gap in the log, a later snapshot is needed.
    private Zxid ReadFiles(LoggedAcls acls, HashSet<string> paths, Zxid since, Zxid last, CancellationToken stop)
    {
        var snapshot = _source.Usable.NewestFirst(name => name < since).FirstOrDefault(each => each.End < since)
            ?? _source.Usable.NewestFirst(name => name <= last).LastOrDefault();
        while (snapshot is not null)
        {
            var reached = Replay(acls, paths, snapshot, last, stop);
            if (reached == last || IsEmptyEpoch(last, reached))
                return snapshot.End;
            snapshot = _source.Usable.NewestFirst(name => name > reached && name <= last).LastOrDefault();
        }

        return last;
    }

    // After an election, the server's zxid can be the start of an epoch, which no transaction has.
    private bool IsEmptyEpoch(Zxid last, Zxid reached) => last.Counter == 0 && _source.Follows(last.Next, reached);

    private Zxid Replay(
        LoggedAcls acls, HashSet<string> paths, UsableSnapshot snapshot, Zxid last, CancellationToken stop)
    {
        var versions = new Dictionary<string, int>();
        acls.ReadSnapshot(
            snapshot.Path, (path, stat) => paths.Contains(path) && versions.TryAdd(path, stat.Aversion), stop);
        var cursor = _source.CursorAfter(snapshot.Zxid);
        cursor.Read(last, _source.Follows, (_, txn) =>
        {
            stop.ThrowIfCancellationRequested();
            foreach (var change in LoggedChange.In(txn, paths).Where(change => paths.Contains(change.Path ?? "")))
            {
                if (IsInSnapshot(change, versions))
                    acls.Rights.Close(change.Path!);
                if (change.Acl is not null)
                    versions[change.Path!] = change.Version;
                acls.Apply(change);
            }

            return true;
        });
        return cursor.Last;
    }

    // Apache's server applies changes while it writes a snapshot. The ACL before such a change is unknown.
    private static bool IsInSnapshot(LoggedChange change, Dictionary<string, int> aclVersions) => change.Kind switch
    {
        "delete" => !aclVersions.ContainsKey(change.Path!),
        "acl" => !aclVersions.TryGetValue(change.Path!, out var version) || change.Version != version + 1,
        _ => false,
    };
}
