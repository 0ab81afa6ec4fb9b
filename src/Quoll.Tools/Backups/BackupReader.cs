using System.IO.Compression;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Storage;

namespace Quoll.Tools.Backups;

/// <summary>Loads a state from backups. It follows the backups' predecessors, so it never mixes two histories.</summary>
/// <param name="store">The store.</param>
/// <param name="clock">Shows which backups are dated in the future.</param>
/// <param name="remark">Is told of each file that is passed over.</param>
internal sealed class BackupReader(IBackupStore store, TimeProvider clock, Action<string> remark) : IDisposable
{
    private readonly DirectoryInfo _desk =
        TemporarySpace.Create(() => Directory.CreateTempSubdirectory("quoll-restore-"));

    private readonly FileDisk _disk = new();

    /// <summary>Loads the state at a point.</summary>
    /// <exception cref="InvalidDataException">A file is missing or damaged, or the backups have no such point.</exception>
    public async Task<RestoredState> LoadAsync(BackupPoint point, CancellationToken stop)
    {
        var list = await BackupList.ReadAsync(store, remark, stop);
        var newest = await NewestAsync(list, mustBeWhole: point == default);
        var last = point switch
        {
            { Zxid: { } zxid } => await FindAsync(list, newest, zxid),
            { Time: { } time } => await list.WholeFromAsync(list.CountUpTo(time.AddTicks(-1)), step: 1) ?? throw TooNew(newest),
            _ => newest,
        };
        var replay = await ReplayAsync(list, last, point, stop);
        var known = newest.Last > last.Last ? newest.Last : last.Last;
        return replay.Result with { Newest = known, Server = last.Server, ElectionPorts = newest.ElectionPorts };
    }

    /// <summary>Reads the logs of the backups that end at or after a zxid. Returns the spans without a gap.</summary>
    /// <exception cref="InvalidDataException">A log is missing or damaged, or there is no backup.</exception>
    public async Task<List<(Zxid After, Zxid Last)>> ReadLogsAsync(
        Zxid after, Action<ReadOnlySpan<byte>> take, CancellationToken stop)
    {
        var (list, runs) = (await BackupList.ReadAsync(store, remark, stop), new Stack<BackupRun>());
        var run = await NewestAsync(list, mustBeWhole: false);
        for (; run is not null && run.Last >= after; run = await list.BeforeAsync(run))
            runs.Push(run);
        var (spans, newest) = (new List<(Zxid After, Zxid Last)>(), default(TxnHeader));
        foreach (var next in runs)
        {
            var start = next.Log is null ? next.Last : next.After;
            if (spans is [.., var last] && start <= last.Last && last.Last <= next.Last)
                spans[^1] = (last.After, next.Last);
            else
                spans.Add((start, next.Last));
            if (next.Log is not null)
                await ReadLogAsync(next, TakeNew, stop);
        }

        return spans;

        // Backups may overlap. A lower zxid with a later time belongs to another history.
        bool TakeNew(ReadOnlySpan<byte> txn)
        {
            var input = new JuteReader(txn);
            var header = TxnHeader.Read(ref input);
            if (header.Zxid > newest.Zxid || header.Time > newest.Time)
            {
                newest = header;
                take(txn);
            }

            return true;
        }
    }

    /// <summary>Reads all files, and returns what is wrong with them.</summary>
    public async Task<List<string>> CheckAsync(Action<string> progress, CancellationToken stop)
    {
        var (list, faults) = (await BackupList.ReadAsync(store, remark, stop), new List<string>());
        foreach (var description in list.Descriptions)
        {
            progress(description);
            try
            {
                var run = await list.DescribeAsync(description);
                foreach (var file in run.Files)
                    await file.ReadAsync(store, Stream.Null, stop);
                if (run.Snapshot is null)
                    await list.PredecessorAsync(run);
            }
            catch (InvalidDataException e)
            {
                faults.Add(e.Message);
            }
        }

        return [.. faults.Distinct()];
    }

    public void Dispose() => _desk.Delete(recursive: true);

    private static InvalidDataException TooNew(BackupRun newest) => new(
        $"The newest backup is from {BackupPoint.TextOf(newest.Time)}, and has the changes up to {newest.Last}. To "
        + "reach a later point in time, run quoll backup first, or name the server's data directory instead of the "
        + "backups.");

    // Either this machine's clock is wrong, or that of an earlier backup was. The zxids decide.
    private async Task<BackupRun> NewestAsync(BackupList list, bool mustBeWhole)
    {
        var (count, past) = (list.Descriptions.Count, list.CountUpTo(clock.GetUtcNow()));
        var newest = await list.WholeFromAsync(count - 1, step: -1)
            ?? throw new InvalidDataException("There is no backup at the given location.");
        if (past < count && await list.WholeFromAsync(past - 1, step: -1) is { } dated && dated.Last >= newest.Last)
            (newest, count) = (dated, past);
        if (mustBeWhole && newest.File != list.Descriptions[count - 1])
        {
            throw new InvalidDataException(
                "The newest backup is corrupt. "
                + $"For the one before it, use --at \"{BackupPoint.TextOf(newest.Time)}\".");
        }

        return newest;
    }

    // Two histories may have the same zxid: the newer one counts.
    private static async Task<BackupRun> FindAsync(BackupList list, BackupRun newest, Zxid zxid)
    {
        for (var run = newest; run is not null; run = await list.BeforeAsync(run))
        {
            if (run.Has(zxid))
                return run;
        }

        throw zxid > newest.Last ? TooNew(newest) : new InvalidDataException(
            $"No backup contains zxid {zxid}. To see the backups, run quoll backup list.");
    }

    private async Task<Replay> ReplayAsync(BackupList list, BackupRun last, BackupPoint point, CancellationToken stop)
    {
        var chain = new List<BackupRun>();
        string? damage = null;
        for (var run = last; run is not null;)
        {
            chain.Add(run);
            var isCertain = run.Snapshot is not null && point.Includes(run.SnapshotZxid, run.SnapshotWritten);
            if (isCertain && await TryAsync(chain.Count) is { } replay)
                return replay;
            run = await TryPredecessorAsync(run);
        }

        // The log may still show that the oldest snapshot has nothing after that time.
        var oldest = chain.FindLastIndex(run => run.Snapshot is not null);
        if (oldest >= 0 && point.Time < chain[oldest].SnapshotWritten && await TryAsync(oldest + 1) is { } proved)
            return proved;
        throw new InvalidDataException(oldest < 0 || damage is not null
            ? $"The backups lack an intact snapshot for {point}: {damage}"
            : $"No backup has the state of {point}. The next available state is {chain[oldest].SnapshotZxid}, "
                + $"from {BackupPoint.TextOf(chain[oldest].SnapshotWritten)}.");

        async Task<Replay?> TryAsync(int count)
        {
            if (await TryLoadAsync(chain[count - 1], point, why => damage ??= why, stop) is not { } replay)
                return null;
            for (var index = count - 1; index >= 0 && !replay.IsComplete; index--)
                await ContinueAsync(replay, chain[index], point, stop);
            return replay.FitsPoint ? replay : null;
        }

        // The backups before a snapshot may have expired.
        async Task<BackupRun?> TryPredecessorAsync(BackupRun run)
        {
            try
            {
                return await list.PredecessorAsync(run);
            }
            catch (InvalidDataException e)
            {
                damage ??= run.Snapshot is null ? e.Message : null;
                return null;
            }
        }
    }

    private async Task<Replay?> TryLoadAsync(BackupRun run, BackupPoint point, Action<string> onDamage, CancellationToken stop)
    {
        var path = Path.Combine(_desk.FullName, DataFiles.SnapshotName(run.SnapshotZxid, SnapshotCompression.Gzip));
        try
        {
            await FetchAsync(run.Snapshot!, path, stop);
            return new Replay(_disk, (run.SnapshotZxid, path), run.SnapshotWritten, point);
        }
        catch (InvalidDataException e)
        {
            remark($"Skipped: {e.Message}");
            onDamage(e.Message);
            return null;
        }
        finally
        {
            File.Delete(path);
        }
    }

    private async Task ContinueAsync(Replay replay, BackupRun run, BackupPoint point, CancellationToken stop)
    {
        // Only for a time can a log matter whose changes the snapshot has.
        if (run.Log is null || (run.Last <= replay.State.LastZxid && !(point.Time < run.SnapshotWritten)))
            return;
        await ReadLogAsync(run, replay.Take, stop);
        if (!replay.IsComplete && replay.State.LastZxid < run.Last)
            throw new InvalidDataException(
                $"{run.Log.Name} ends at {replay.State.LastZxid}, but the backup's .json file expects {run.Last}.");
    }

    private async Task ReadLogAsync(BackupRun run, Func<ReadOnlySpan<byte>, bool> take, CancellationToken stop)
    {
        var (packed, log) = (Path.Combine(_desk.FullName, "log.gz"), Path.Combine(_desk.FullName, DataFiles.LogName(run.After.Next)));
        await FetchAsync(run.Log!, packed, stop);
        await using (var from = new GZipStream(File.OpenRead(packed), CompressionMode.Decompress))
        await using (var to = File.Create(log))
            await from.CopyToAsync(to, stop);
        using (var reader = new TxnLogReader(_disk, log, BackupSource.MaxTxn))
        {
            while (reader.TryRead(out var txn) && take(txn))
                stop.ThrowIfCancellationRequested();
        }

        File.Delete(log);
    }

    private async Task FetchAsync(SavedFile file, string path, CancellationToken stop)
    {
        await using var to = File.Create(path);
        await file.ReadAsync(store, to, stop);
    }
}
