using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>
/// Reads a directory's transactions in order, and never across a gap. It keeps no file open between two calls, so a
/// slow reader delays no purge.
/// </summary>
/// <param name="disk">The disk.</param>
/// <param name="snapshots">The directory of the snapshots.</param>
/// <param name="logs">The directory of the logs.</param>
/// <param name="maxTxn">Longest valid transaction, in bytes.</param>
internal sealed class LogCursor(IDisk disk, string snapshots, string logs, int maxTxn)
{
    private (string? Path, long Offset) _place;

    /// <summary>The last transaction that was read; at first, the zxid after which to begin.</summary>
    public required Zxid Last { get; set; }

    public int ReadAhead { get; init; } = 32 * 1024;

    /// <summary>Reads further transactions of one epoch, for a feed. False if the files lack the next one.</summary>
    /// <param name="next">The transaction after <see cref="Last"/>; null if the server does not know it.</param>
    /// <param name="committed">The last transaction to read. Later records may be half written, or be removed.</param>
    /// <param name="take">Called with each transaction; false ends the call after it.</param>
    /// <exception cref="StorageException">A file is damaged.</exception>
    public bool TryRead(Zxid? next, Zxid committed, TxnTaker take)
    {
        var start = Last;
        try
        {
            return Last >= committed
                || Read(committed, (zxid, last) => last == start && BeginsNextEpoch(zxid, next), take, next)
                || Last != start;
        }
        catch (FileNotFoundException)
        {
            return Last != start;   // it was just purged
        }
    }

    /// <summary>Reads up to a transaction. False if the log lacks any before it, or the reading was ended.</summary>
    /// <param name="upTo">The last transaction to read.</param>
    /// <param name="follows">The evidence for an epoch's end: true if the first zxid follows the second.</param>
    /// <param name="take">Called with each transaction; false ends the call after it.</param>
    /// <param name="next">The first transaction to read, if it is known. Earlier files are not opened.</param>
    public bool Read(Zxid upTo, Func<Zxid, Zxid, bool> follows, TxnTaker take, Zxid? next = null)
    {
        var files = DataFiles.Logs(disk, logs).FindAll(log => log.Zxid <= upTo);
        var first = DataFiles.FirstLogAfter(disk, files, next is { } known ? new Zxid(known.Value - 1) : Last);
        foreach (var (_, path) in files.Skip(first).TakeWhile(_ => Last < upTo))
        {
            using var reader = new TxnLogReader(disk, path, maxTxn, ReadAhead);
            if (_place.Path == path)
                reader.Seek(_place.Offset, Last);
            while (Last < upTo && reader.TryRead(out var txn))
            {
                if (!TxnLogFormat.TryReadZxid(txn, out var zxid) || zxid > upTo)
                    return false;
                if (zxid <= Last)
                    continue;
                if (zxid != Last.Next && !follows(zxid, Last))
                    return false;
                (Last, _place) = (zxid, (path, reader.Position));
                if (!take(zxid, txn))
                    return false;
            }
        }

        return Last == upTo;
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
