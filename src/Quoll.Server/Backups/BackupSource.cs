using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Server.Backups;

/// <summary>The files of the server to back up, which may be Apache's. The server keeps writing them, and deletes old ones.</summary>
/// <param name="Snapshots">The directory of the snapshots.</param>
/// <param name="Logs">The directory of the transaction logs.</param>
internal sealed record BackupSource(string Snapshots, string Logs)
{
    /// <summary>Longer than any transaction that servers write: a larger length is damage.</summary>
    public const int MaxTxn = Config.LimitSettings.LongestRecord;

    public FileDisk Disk { get; } = new() { IsReadOnly = true };

    /// <summary>Asks the running server for its last confirmed change; null if it is stopped.</summary>
    public Func<Task<Zxid>>? Ask { get; init; }

    /// <summary>The server's address.</summary>
    public string? Server { get; init; }

    /// <summary>Finds the directories of a data directory, or of its subdirectory version-2.</summary>
    /// <exception cref="StorageException">There are no such files.</exception>
    public static BackupSource In(string dataDir, string logDir)
    {
        var source = new BackupSource(Inner(dataDir), Inner(logDir));
        return DataFiles.Snapshots(source.Disk, source.Snapshots).Count > 0
            ? source
            : throw new StorageException($"{source.Snapshots} has no snapshot, and so is not the data directory of a server.");
    }

    /// <summary>The last transaction in the files.</summary>
    public Zxid LastOnDisk()
    {
        var last = DataFiles.Snapshots(Disk, Snapshots)[^1].Zxid;
        Read(last, new Zxid(long.MaxValue), (zxid, _) =>
        {
            last = zxid;
            return true;
        });
        return last;
    }

    /// <inheritdoc cref="HistoryFiles.Read(Zxid, Zxid, TxnTaker)"/>
    public bool Read(Zxid after, Zxid upTo, TxnTaker take) => new HistoryFiles(Disk, Snapshots, Logs, MaxTxn).Read(after, upTo, take);

    private static string Inner(string directory)
    {
        var inner = Path.Combine(directory, DataFiles.Version);
        return Directory.Exists(inner) ? inner : directory;
    }
}
