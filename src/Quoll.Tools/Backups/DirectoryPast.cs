using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Tools.Backups;

/// <summary>The transactions that follow a snapshot without a gap, and the result of applying them.</summary>
internal sealed record ReplayedSpan(string Snapshot, Zxid Last, int Count, DateTimeOffset Began, DateTimeOffset Ended)
{
    public long DigestsCompared { get; init; }

    public long DigestMismatches { get; init; }
}

/// <summary>Loads an earlier state from the snapshots and logs of a server, or from a single snapshot. It changes no file.</summary>
internal static class DirectoryPast
{
    private static readonly Zxid Endless = new(long.MaxValue);

    /// <summary>Loads the state at a point.</summary>
    /// <exception cref="InvalidDataException">The files do not cover that point.</exception>
    public static RestoredState Load(BackupSource source, BackupPoint point, CancellationToken stop)
    {
        UsableSnapshot? oldest = null;
        foreach (var snapshot in source.Usable.NewestFirst(name => !(name > point.Zxid)))
        {
            oldest = snapshot;
            if (point.Includes(snapshot.End, BackupSource.WrittenAt(snapshot)) && TryLoad(source, snapshot, point, stop) is { } state)
                return state;
        }

        // The files may be copies, with later times. The log may still show that the oldest snapshot has nothing after the point.
        if (oldest is not null && point.Time < BackupSource.WrittenAt(oldest) && TryLoad(source, oldest, point, stop) is { } proved)
            return proved;
        oldest ??= source.Usable.NewestFirst(_ => true).LastOrDefault();
        throw new InvalidDataException(oldest is null
            ? $"{source.Snapshots} has no intact snapshot."
            : $"{source.Snapshots} does not have the state of {point}. Its oldest state is {oldest.End}, "
                + $"from {BackupPoint.TextOf(BackupSource.WrittenAt(oldest))}. Backups may reach further back.");
    }

    /// <summary>Loads a snapshot of any name, such as one from the admin server.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or does not tell its zxid.</exception>
    public static RestoredState LoadSnapshot(string path)
    {
        var disk = new FileDisk { IsReadOnly = true };
        var named = DataFiles.Snapshots(disk, Path.GetDirectoryName(path)!).Find(file => file.Path == path);
        using var reader = new SnapshotReader(disk, path, BackupSource.MaxTxn);
        reader.ReadAll(new SnapshotBody.Nobody());
        var zxid = reader.LastFor(default) ?? (named.Path is not null
            ? named.Zxid
            : throw new InvalidDataException(
                $"Cannot determine the last zxid of {path}. Give the file its original name, snapshot.ZXID."));
        return new Replay(disk, (zxid, path), File.GetLastWriteTimeUtc(path), default).Result;
    }

    /// <summary>Reads all transactions since the oldest snapshot. Returns the spans without a gap that they cover.</summary>
    /// <exception cref="InvalidDataException">There is no whole snapshot.</exception>
    public static List<(Zxid After, Zxid Last)> ReadAll(
        BackupSource source, Action<ReadOnlySpan<byte>> take, long until = long.MaxValue)
    {
        var spans = new List<(Zxid After, Zxid Last)>();
        bool IsUnread(Zxid name) => spans is [] || (name > spans[^1].Last && name.Value < until);

        // After a gap, the snapshots are listed again, because a purge may just have caused it.
        while (source.Usable.NewestFirst(IsUnread).LastOrDefault() is { } snapshot)
        {
            var last = snapshot.Zxid;
            ReadOn(source, last, (zxid, txn) =>
            {
                if (zxid.Value > until || !IsNextKnown(source, last, zxid))
                    return false;
                last = zxid;
                take(txn);
                return true;
            });
            spans.Add((snapshot.Zxid, last));
        }

        return spans.Count > 0 ? spans : throw new InvalidDataException($"{source.Snapshots} has no intact snapshot.");
    }

    /// <summary>
    /// Applies all transactions since the oldest snapshot. After a gap, such as that of a follower which received a
    /// snapshot from its leader, it continues with the next snapshot.
    /// </summary>
    /// <exception cref="InvalidDataException">A transaction can't be applied.</exception>
    public static List<ReplayedSpan> ReplayAll(BackupSource source, CancellationToken stop)
    {
        var spans = new List<ReplayedSpan>();
        foreach (var snapshot in source.Usable.NewestFirst(_ => true).Reverse())
        {
            if (spans is [] || snapshot.Zxid > spans[^1].Last)
                spans.Add(ReplayFrom(source, snapshot, stop));
        }

        return spans;
    }

    private static ReplayedSpan ReplayFrom(BackupSource source, UsableSnapshot snapshot, CancellationToken stop)
    {
        var replay = new Replay(source.Disk, (snapshot.Zxid, snapshot.Path), BackupSource.WrittenAt(snapshot), default);
        var (state, began) = (replay.State, default(DateTimeOffset?));
        ReadOn(source, snapshot.Zxid, (zxid, txn) =>
        {
            stop.ThrowIfCancellationRequested();
            var isTaken = IsNextKnown(source, state.LastZxid, zxid) && replay.Take(txn);
            began ??= replay.Result.Time;
            return isTaken;
        });
        var ended = replay.Result.Time;
        return new ReplayedSpan(snapshot.Path, state.LastZxid, state.Replayed.Count, began ?? ended, ended)
        {
            DigestsCompared = state.Database.DigestsCompared,
            DigestMismatches = state.DigestMismatches,
        };
    }

    // Reads up to the end of the log, or to a gap in it.
    private static void ReadOn(BackupSource source, Zxid after, TxnTaker take)
    {
        for (var failedAfter = default(Zxid?); ;)
        {
            try
            {
                source.Read(after, Endless, (zxid, txn) => take(after = zxid, txn));
                return;
            }
            catch (Exception e) when (e is StorageException or FileNotFoundException && failedAfter != after)
            {
                // A record that the server is just writing can look like damage. Real damage is there a second time.
                // A log that was just purged is a gap the second time.
                failedAfter = after;
            }
        }
    }

    private static RestoredState? TryLoad(BackupSource source, UsableSnapshot snapshot, BackupPoint point, CancellationToken stop)
    {
        var replay = new Replay(source.Disk, (snapshot.Zxid, snapshot.Path), BackupSource.WrittenAt(snapshot), point);
        var logs = DataFiles.Logs(source.Disk, source.Logs);
        if (!replay.IsComplete)
            ReadOn(source, snapshot.Zxid, (_, txn) => !stop.IsCancellationRequested && replay.Take(txn) && !replay.IsComplete);
        stop.ThrowIfCancellationRequested();
        if (!replay.FitsPoint)
            return null;
        var last = replay.State.LastZxid;
        if (last != point.Zxid && (!IsNextKnown(source, last, replay.Excluded) || EndsTooEarly(replay.Excluded)))
            throw new InvalidDataException(
                $"Cannot determine the state at {point}: {source.Logs} lacks the changes after {last}.");
        if (!replay.IsComplete && point.Zxid is not null)
            throw new InvalidDataException($"{source.Logs} ends at {last}, before {point}.");
        var known = logs is [.., var (newest, _)] && newest > last ? newest : last;
        return replay.Result with { Newest = known, Server = source.Server, ElectionPorts = source.ElectionPorts };

        // Only the digest of the next transaction shows whether an epoch had more changes than the log has.
        bool EndsTooEarly(Zxid? next) => next is not null && next != last.Next && replay.Result.DigestMismatch is null
            && TryLoad(source, snapshot, new BackupPoint(null, next), stop) is not { DigestMismatch: null };
    }

    private static bool IsNextKnown(BackupSource source, Zxid last, Zxid? next) =>
        next == last.Next || !source.HasFileBetween(last, next ?? Endless);
}
