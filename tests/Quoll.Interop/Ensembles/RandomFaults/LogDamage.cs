using Quoll.Storage;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>Destroys a synced record in the newest log of a server that is down.</summary>
/// <param name="Log">The file.</param>
/// <param name="Offset">The last byte of the record, which is never zero.</param>
/// <param name="IsMarked">Whether the saved commit mark covers the record, so that the server can miss it.</param>
internal sealed record LogDamage(string Log, long Offset, bool IsMarked)
{
    private const int SectorSize = 512;
    private const int MaxTxn = 2 << 20;

    /// <summary>Chooses a record that no snapshot has, if possible below the mark; null if there is none.</summary>
    public static LogDamage? Choose(string directory, Random random)
    {
        var disk = new FileDisk { IsReadOnly = true };
        if (DataFiles.Logs(disk, directory) is not [.., var (_, log)])
            return null;
        var snapshot = DataFiles.Snapshots(disk, directory).LastOrDefault().Zxid;
        var history = Path.Combine(directory, "quoll.history");
        var mark = File.Exists(history) ? MarkIn(history) : 0;
        var records = new List<LogDamage>();
        using var reader = new TxnLogReader(disk, log, MaxTxn);
        while (reader.TryRead(out var txn))
        {
            if (TxnLogFormat.TryReadZxid(txn, out var zxid) && zxid > snapshot)
                records.Add(new LogDamage(log, reader.Position - 1, zxid.Value <= mark));
        }

        if (records.Exists(record => record.IsMarked))
            records.RemoveAll(record => !record.IsMarked);
        return records.Count == 0 ? null : records[random.Next(records.Count)];
    }

    public void Apply(FaultKind kind, Random random)
    {
        using var file = File.OpenHandle(Log, FileMode.Open, FileAccess.Write);
        var sector = new byte[SectorSize];
        if (kind == FaultKind.GarbledLog)
            random.NextBytes(sector);
        if (kind == FaultKind.CutLog)
            RandomAccess.SetLength(file, Offset);
        else
            RandomAccess.Write(file, sector, Offset - (Offset % SectorSize));
    }

    // The line is "range=FIRST_EPOCH LAST_ZXID MARK".
    private static long MarkIn(string history) => Convert.ToInt64(
        File.ReadLines(history).Single(line => line.StartsWith("range=", StringComparison.Ordinal)).Split(' ')[2], 16);
}
