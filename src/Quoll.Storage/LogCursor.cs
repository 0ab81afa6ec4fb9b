using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>
/// Reads the committed transactions of a running server, from a snapshot on, and never across a gap. It keeps no file
/// open between two calls, so a slow reader delays no purge.
/// </summary>
/// <param name="disk">The disk.</param>
/// <param name="snapshots">The directory of the snapshots.</param>
/// <param name="logs">The directory of the logs.</param>
/// <param name="maxTxn">Longest valid transaction, in bytes.</param>
internal sealed class LogCursor(IDisk disk, string snapshots, string logs, int maxTxn)
{
    private const int ReadAhead = 32 * 1024;

    private (string? Path, long Offset) _place;

    /// <summary>The last transaction that was read; at first, the zxid of the snapshot.</summary>
    public required Zxid Last { get; set; }

    /// <summary>Reads some further transactions of one epoch. False if the files lack the next one.</summary>
    /// <param name="next">The transaction after <see cref="Last"/>; null if the server does not know it.</param>
    /// <param name="committed">The last transaction to read. Later records may be half written, or be removed.</param>
    /// <param name="take">Called with each transaction; false ends the call after it.</param>
    /// <exception cref="StorageException">A file is damaged.</exception>
    public bool TryRead(Zxid? next, Zxid committed, TxnTaker take)
    {
        if (Last >= committed)
            return true;
        try
        {
            var files = DataFiles.Logs(disk, logs).FindAll(log => log.Zxid <= committed);
            var first = DataFiles.FirstLogAfter(disk, files, next is { } known ? new Zxid(known.Value - 1) : Last);
            return files.Skip(first).Any(file => ReadFile(file.Path, next, committed, take));
        }
        catch (FileNotFoundException)
        {
            return false;   // it was just purged
        }
    }

    // True if the file has the next transaction.
    private bool ReadFile(string path, Zxid? next, Zxid committed, TxnTaker take)
    {
        using var reader = new TxnLogReader(disk, path, maxTxn, ReadAhead);
        if (_place.Path == path)
            reader.Seek(_place.Offset, Last);
        var start = Last;
        while (Last < committed && reader.TryRead(out var txn) && TxnLogFormat.TryReadZxid(txn, out var zxid))
        {
            if (zxid <= Last)
                continue;
            var follows = zxid == Last.Next || (Last == start && BeginsNextEpoch(zxid, next));
            if (!follows || zxid > committed)
                break;
            (Last, _place) = (zxid, (path, reader.Position));
            if (!take(zxid, txn))
                break;
        }

        return Last != start;
    }

    // Zxids do not show that the end of an epoch is missing. But a purge deletes the older snapshots first, and a
    // server that skips transactions gets a snapshot with them.
    private bool BeginsNextEpoch(Zxid zxid, Zxid? known)
    {
        if (known is not null || !TxnLogFormat.Follows(zxid, Last))
            return zxid == known;
        return DataFiles.Snapshots(disk, snapshots).FindAll(file => file.Zxid < zxid) is [.., var newest]
            && newest.Zxid <= Last;
    }
}
