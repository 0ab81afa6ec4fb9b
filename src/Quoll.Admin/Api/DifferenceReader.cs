using System.Text;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Client;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Protocol;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Subtrees;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>Compares the znodes below a path as they were before a change with how they are now.</summary>
internal sealed class DifferenceReader(DataDirectory directory, PeerLoop loop, ZnodeReader znodes, RightsReader rights)
{
    private const int MaxChanged = 10_000;
    private const int MaxShown = 20;
    private const int MaxData = 256 * 1024;

    public Task<DifferenceAnswer> ReadAsync(
        string below, Zxid since, ProvedIdentity[] identities, CancellationToken stop) =>
        ChangeReader.RepeatIfPurgedAsync(() => ReadOnceAsync(below, since, identities, stop));

    /// <summary>Finds the writes that bring back an earlier state. The caller must be allowed to see it all.</summary>
    public Task<Undo> PlanAsync(UndoRequest asked, ProvedIdentity[] identities, CancellationToken stop) =>
        ChangeReader.RepeatIfPurgedAsync(() => PlanOnceAsync(asked, identities, stop));

    /// <summary>Finds the last deletion of a znode up to a zxid, as <c>quoll undelete</c> does.</summary>
    public async Task<LastDelete> FindDeletionAsync(string path, long? until, CancellationToken stop)
    {
        await OwnLog.AwaitAsync(loop, stop);
        var source = BackupSource.Of(directory);
        return await ChangeReader.ReadFilesAsync(() => LastDelete.Find(source, path, until, stop), stop);
    }

    /// <summary>Compares with the state before the deletion of a subtree, whose root was deleted at a zxid.</summary>
    public async Task<DifferenceAnswer> ReadDeletionAsync(
        string root, Zxid deleted, ProvedIdentity[] identities, CancellationToken stop)
    {
        await OwnLog.AwaitAsync(loop, stop);
        var since = await ChangeReader.RepeatIfPurgedAsync(
            () => ChangeReader.ReadFilesAsync(() => FindStart(root, deleted, stop), stop));
        return await ReadAsync(root, since, identities, stop) with { Since = $"{since}" };
    }

    // Unlike an undelete, this reads no more of the logs than the deletion needs.
    private Zxid FindStart(string root, Zxid deleted, CancellationToken stop)
    {
        var (source, start) = (BackupSource.Of(directory), deleted);
        foreach (var snapshot in directory.Usable.NewestFirst(name => name < deleted))
        {
            var deletion = new LastDelete(root);
            var isWhole = source.Read(snapshot.Zxid, deleted, (_, txn) =>
            {
                stop.ThrowIfCancellationRequested();
                foreach (var change in LoggedChange.In(txn))
                    deletion.Add(change);
                return true;
            });
            if (!isWhole || deletion.First is not { } first)
                break;
            start = first;
            if (!deletion.IsAtStartOfLog)
                break;
        }

        return start;
    }

    private async Task<DifferenceAnswer> ReadOnceAsync(
        string below, Zxid since, ProvedIdentity[] identities, CancellationToken stop)
    {
        var past = await ReadPastAsync(below, since, stop);
        var named = await NamedAsync(past.All.Values, since, below, identities, stop);
        var shown = named.OrderByDescending(each => each.Last).Take(MaxShown).ToList();
        var earlier = await ReadEarlierAsync(past, shown, since, reserve: null, stop);
        var compared = new List<ZnodeDifference>();
        foreach (var changed in shown)
            compared.Add(await znodes.AskAsync(about => Compare(about, changed, earlier.Find(changed.Path), identities)));
        return new DifferenceAnswer(past.From, named.Count, compared, past.All.Count - named.Count, $"{past.Last}");
    }

    private async Task<Undo> PlanOnceAsync(UndoRequest asked, ProvedIdentity[] identities, CancellationToken stop)
    {
        var (below, since) = (await znodes.AskAsync(about => asked.TopIn(about.Tree)), new Zxid(asked.Since));
        var past = await ReadPastAsync(below, since, stop);
        var all = past.All.Values
            .Where(each => asked.Concerns(each.Path) && (each.Existed || !asked.IsUndelete)).ToList();
        var named = await NamedAsync(all, since, below, identities, stop);
        if (named.Count < all.Count)
            throw ApiException.NoAuth(
                $"Nothing was restored: you lack permission to list some of the changed znodes below {asked.Path}.");
        List<Changed> above = asked.IsUndelete ? [new(ZnodePath.ParentOf(below), Existed: true)] : [];
        var earlier = await ReadEarlierAsync(past, [.. all, .. above], since, asked.Reserve, stop);
        var undo = new Undo(asked, past.Last);
        if (above is [{ Path: var parent }] && earlier.Find(parent) is { } before)
        {
            var shown = await NamedAsync(above, since, parent.TrimEnd('/'), identities, stop);
            await znodes.AskAsync(about => undo.AddParent(about.Tree, parent, before, shown is [{ ShowsData: true }]));
        }

        foreach (var changed in named)
        {
            var then = changed.Existed ? earlier.Find(changed.Path) : null;
            var mayOverwriteAcl = !asked.IsUndelete && changed is { Existed: true, HasNewAcl: true };
            var refusal = mayOverwriteAcl ? "Its ACL has changed, and a restore could overwrite the new ACL." : null;

            // If such a znode is missing now, it was deleted after the log was read.
            var last = asked.IsUndelete && !changed.IsDeleted ? long.MaxValue : changed.Last;
            await znodes.AskAsync(about => undo.Add(
                about.Tree, changed.Path, then, last, Explain(about, changed, then, identities) ?? refusal));
        }

        return undo;
    }

    // Returns the znodes whose names the caller may see.
    private async Task<List<Changed>> NamedAsync(
        IReadOnlyCollection<Changed> all, Zxid since, string below, ProvedIdentity[] identities, CancellationToken stop)
    {
        var allowed = await rights.ReadAsync(all.Select(each => each.Path), since, below, identities, stop);
        var then = new LogPosition(since.Value, 0).Previous;
        return
        [
            .. from each in all
               where allowed.ShowsName(each.Path, then)
               select each with { ShowsData = allowed.ShowsData(each.Path, then) },
        ];
    }

    private async Task<Past> ReadPastAsync(string below, Zxid since, CancellationToken stop)
    {
        // The end of the newest file may be half written: read only what the server has applied.
        var last = await znodes.AskAsync(about => about.LastProcessed);
        await OwnLog.AwaitAsync(loop, last, stop);
        var source = BackupSource.Of(directory);
        return await ChangeReader.ReadFilesAsync(() =>
        {
            var snapshot = directory.Usable.NewestFirst(name => name < since).FirstOrDefault() ?? throw NoHistory(since);
            var (from, all) = Read(source, snapshot.Zxid, below, since, last, stop);
            return new Past(source, snapshot, last, from, all);
        }, stop);
    }

    private static Task<EarlierZnodes> ReadEarlierAsync(
        Past past, List<Changed> changed, Zxid since, Action<long>? reserve, CancellationToken stop) =>
        ChangeReader.ReadFilesAsync(() =>
        {
            var paths = changed.Where(each => each.Existed).Select(each => each.Path);
            var then = new EarlierZnodes(paths, since, stop) { Reserve = reserve };
            then.Read(past.Source, past.Snapshot.Zxid, past.Snapshot.Path, past.Last);
            return then;
        }, stop);

    private static ZnodeDifference Compare(Introspection about, Changed changed, EarlierZnode? then, ProvedIdentity[] identities)
    {
        var node = about.Tree.Find(Encoding.UTF8.GetBytes(changed.Path));
        var kind = node == 0 ? "deleted" : changed.Existed ? "changed" : "created";
        var isLarge = then?.Data?.Length > MaxData || (node != 0 && about.Tree[node].DataLength > MaxData);
        if ((Explain(about, changed, then, identities) ?? (isLarge ? "It is larger than 256 kB." : null)) is { } hidden)
            return new ZnodeDifference(changed.Path, kind, null, null, hidden);
        var owner = node == 0 ? then?.Owner ?? 0 : about.Tree.PersistedStatOf(node).EphemeralOwner;
        var (before, after) = (then?.Acl, node == 0 ? null : about.Tree.Acls[about.Tree[node].Acl].Entries);
        var hasOtherAcl = before is not null && after is not null && !before.SequenceEqual(after);
        return new ZnodeDifference(
            changed.Path, kind, then?.Data, node == 0 ? null : about.Tree.DataOf(node).ToArray(), null,
            Ephemeral: ZnodeCopy.KindOf(owner, about.Tree.OwnerTypes) is null)
        {
            AclBefore = hasOtherAcl ? AclSets.Describe(AclEntry.FromRows(before!)) : null,
            AclAfter = hasOtherAcl ? AclSets.Describe(AclEntry.FromRows(after!)) : null,
        };
    }

    // Returns the reason why a comparison has no data; null if it has.
    private static string? Explain(Introspection about, Changed changed, EarlierZnode? then, ProvedIdentity[] identities)
    {
        var node = about.Tree.Find(Encoding.UTF8.GetBytes(changed.Path));
        return changed switch
        {
            _ when node != 0 && !about.MayUse(node, Permissions.Read, identities) =>
                "You do not have permission to read this znode.",
            { Existed: true, ShowsData: false, HasNewAcl: true } =>
                "Its ACL has changed, and the earlier ACL may not have allowed you to read it.",
            { Existed: true } when then is not { Data: not null, Acl: not null } =>
                "The znode's earlier data is not in this server's snapshots and logs.",
            { Existed: true, ShowsData: false } => "You did not have permission to read this znode at that time.",
            _ => null,
        };
    }

    private (long From, Dictionary<string, Changed> All) Read(
        BackupSource source, Zxid snapshot, string below, Zxid since, Zxid last, CancellationToken stop)
    {
        var (from, all) = (default(long?), new Dictionary<string, Changed>(StringComparer.Ordinal));
        using var memory = znodes.Reserve();
        var complete = new CompleteChanges(source, below, stop) { Reserve = memory.Resize };
        var isWhole = source.Read(snapshot, last, (zxid, txn) =>
        {
            stop.ThrowIfCancellationRequested();
            foreach (var change in zxid < since ? [] : complete.In(txn))
            {
                if (change.IsIncomplete)
                    return false;
                from ??= change.Header.Time;
                if (change.Path is not null && change.IsBelow(below))
                    Note(all, change);
            }

            return true;
        });
        return isWhole && from is not null ? (from.Value, all) : throw NoHistory(since);
    }

    private static ApiException NoHistory(Zxid since) =>
        new(StatusCodes.Status404NotFound, "no-history",
            $"The state before zxid {since} is not available in this server's snapshots and logs.");

    private static void Note(Dictionary<string, Changed> all, LoggedChange change)
    {
        var known = all.GetValueOrDefault(change.Path!) ?? new Changed(change.Path!, Existed: change.Kind != "create");
        known = known with { IsDeleted = change.Kind == "delete" };
        if (known.IsDeleted && !known.Existed)
            all.Remove(known.Path);
        else
            all[known.Path] = known with { Last = change.Header.Zxid, HasNewAcl = known.HasNewAcl || change.Kind == "acl" };
        if (all.Count > MaxChanged)
        {
            throw new ApiException(
                StatusCodes.Status503ServiceUnavailable, "too-much",
                "More than 10,000 znodes have changed since the chosen change, too many to compare. Choose a deeper "
                + "path or a later change, or use quoll log, quoll undelete or quoll restore.");
        }
    }

    /// <summary>The changes from a time up to the last zxid, and the snapshot before them.</summary>
    private sealed record Past(BackupSource Source, UsableSnapshot Snapshot, Zxid Last, long From, Dictionary<string, Changed> All);

    /// <summary>A znode that has changed, and whether it existed before.</summary>
    private sealed record Changed(
        string Path, bool Existed, long Last = 0, bool HasNewAcl = false, bool ShowsData = false,
        bool IsDeleted = false);
}
