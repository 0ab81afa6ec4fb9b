using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using Quoll.Protocol;
using Quoll.Protocol.Checksums;
using Quoll.Storage;

namespace Quoll.Server.Backups;

/// <summary>Saves what a server has changed since the last backup, up to its last confirmed change.</summary>
internal sealed class BackupWriter(IBackupStore store, BackupSource source, TimeProvider clock)
{
    /// <summary>A new snapshot is saved when the log since the last one has more bytes than this, and than that snapshot.</summary>
    private const long MuchLog = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <exception cref="StorageException">The server's files lack a part of its history.</exception>
    public async Task<BackupRun> RunAsync(CancellationToken stop)
    {
        var previous = BackupRun.In(await store.ListAsync(stop)) is [.., var newest]
            ? await BackupRun.ReadAsync(store, newest, stop)
            : null;

        // A snapshot of Apache's server may contain changes that were made while it was written. As it is listed before the server is
        // asked, these are in the log up to the answer.
        var snapshots = DataFiles.Snapshots(source.Disk, source.Snapshots);
        var time = clock.GetUtcNow();
        time = new DateTimeOffset(time.Ticks - (time.Ticks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
        if (time <= previous?.Time)
            throw new StorageException($"The newest backup is of {previous.Time:u}, which is in the future: correct this machine's clock.");
        var last = source.Ask is null ? source.LastOnDisk() : await source.Ask();
        var run = new BackupRun { Time = time, Server = source.Server, Last = last };

        // The log may have another transaction under the same zxid: if the server has lost changes, or belongs to another ensemble.
        var goesOn = previous is not null && ChecksumOf(previous.Last) == previous.Checksum;
        var end = goesOn ? await FindEndAsync(previous!.Last, last, stop) : null;
        if (end is not null && (!HasMuchLog(previous!) || snapshots[^1].Zxid <= previous!.SnapshotZxid))
        {
            run = run with
            {
                SnapshotZxid = previous!.SnapshotZxid,
                SnapshotBytes = previous.SnapshotBytes,
                LogBytes = previous.LogBytes,
                After = previous.Last,
            };
        }
        else
        {
            run = await SaveSnapshotAsync(run, snapshots, stop);

            // The log goes back to the last backup, so that every moment between the two can be restored.
            var joins = end is not null && previous!.Last < run.SnapshotZxid;
            run = run with { After = joins ? previous!.Last : run.SnapshotZxid };
            end = joins ? end : await FindEndAsync(run.After, last, stop) ?? throw new StorageException(
                $"{source.Logs} lacks changes between {run.After} and {last}: a log file is missing, or {source.Server ?? "the server"} "
                + "does not use this directory.");
        }

        run = run with { Last = end!.Value, Checksum = ChecksumOf(end.Value) };
        if (run.Last > run.After)
            run = await SaveLogAsync(run, stop);
        await run.WriteAsync(store, stop);
        return run;
    }

    private static bool HasMuchLog(BackupRun run) => run.LogBytes > Math.Max(MuchLog, run.SnapshotBytes);

    // Null if the log does not have this transaction: no server logs one with the number that begins an epoch.
    private uint? ChecksumOf(Zxid zxid)
    {
        uint? found = null;
        source.Read(new Zxid(zxid.Value - 1), zxid, (at, txn) =>
        {
            if (at == zxid)
                found = Adler32.Append(1, txn);
            return false;
        });
        return found;
    }

    private async Task<BackupRun> SaveSnapshotAsync(BackupRun run, List<(Zxid Zxid, string Path)> snapshots, CancellationToken stop)
    {
        var refused = "";
        foreach (var (zxid, path) in Enumerable.Reverse(snapshots).Where(snapshot => snapshot.Zxid <= run.Last))
        {
            try
            {
                using var reader = new SnapshotReader(source.Disk, path, BackupSource.MaxTxn);
                reader.ReadAll(new SnapshotBody.Nobody());
            }
            catch (InvalidDataException e)
            {
                refused = $" {e.Message}";
                continue;
            }

            var name = $"{run.Name}.{DataFiles.SnapshotName(zxid, SnapshotCompression.Gzip)}";
            var saved = await SaveAsync(name, async to =>
            {
                await using var from = DiskFileStream.OpenSnapshot(new DiskFileStream(source.Disk.Open(path)), path);
                await from.CopyToAsync(to, stop);
            }, stop);
            return run with { Snapshot = saved, SnapshotZxid = zxid, SnapshotBytes = saved.Bytes };
        }

        throw new StorageException($"{source.Snapshots} has no usable snapshot up to {run.Last}, the server's last change.{refused}");
    }

    private async Task<BackupRun> SaveLogAsync(BackupRun run, CancellationToken stop)
    {
        var saved = await SaveAsync($"{run.Name}.{DataFiles.LogName(run.After.Next)}.gz", to =>
        {
            to.Write(LogHeader());
            source.Read(run.After, run.Last, (_, txn) =>
            {
                WriteRecord(to, txn);
                return true;
            });
            return Task.CompletedTask;
        }, stop);
        return run with { Log = saved, LogBytes = run.LogBytes + saved.Bytes };
    }

    // Null if the log lacks changes. Apache's server may write a change to disk after it has confirmed it, if other servers had it on disk.
    private async Task<Zxid?> FindEndAsync(Zxid after, Zxid confirmed, CancellationToken stop)
    {
        for (var waited = TimeSpan.Zero; waited <= Patience; waited += Pause)
        {
            var last = after;
            source.Read(after, confirmed, (zxid, _) =>
            {
                if (zxid > confirmed)
                    return false;
                last = zxid;
                return true;
            });

            // No transaction has the zxid with which an epoch begins.
            if (last == confirmed || (confirmed.Counter == 0 && !IsFollowedByLog(last, confirmed)))
                return last;
            if (last > confirmed)
                return null;
            await Task.Delay(Pause, clock, stop);
        }

        return null;
    }

    private bool IsFollowedByLog(Zxid last, Zxid confirmed) =>
        DataFiles.Logs(source.Disk, source.Logs).Exists(log => log.Zxid > last.Next && log.Zxid < confirmed);

    private async Task<SavedFile> SaveAsync(string name, Func<Stream, Task> write, CancellationToken stop)
    {
        using var sha = SHA256.Create();
        var bytes = 0L;
        await store.WriteAsync(name, async file =>
        {
            await using var hashed = new CryptoStream(file, sha, CryptoStreamMode.Write, leaveOpen: true);
            await using (var compressed = new GZipStream(hashed, CompressionLevel.Fastest, leaveOpen: true))
                await write(compressed);
            await hashed.FlushFinalBlockAsync(stop);
            bytes = file.Position;
        }, stop);
        return new SavedFile(name, bytes, Convert.ToHexStringLower(sha.Hash!));
    }

    private static byte[] LogHeader()
    {
        var header = new byte[TxnLogFormat.HeaderLength];
        TxnLogFormat.WriteHeader(header);
        return header;
    }

    private static void WriteRecord(Stream to, ReadOnlySpan<byte> txn)
    {
        Span<byte> prefix = stackalloc byte[TxnLogFormat.PrefixLength];
        BinaryPrimitives.WriteInt64BigEndian(prefix, Adler32.Append(1, txn));
        BinaryPrimitives.WriteInt32BigEndian(prefix[8..], txn.Length);
        to.Write(prefix);
        to.Write(txn);
        to.WriteByte(TxnLogFormat.EndOfRecord);
    }
}
