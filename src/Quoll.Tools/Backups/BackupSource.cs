using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Storage;

namespace Quoll.Tools.Backups;

/// <summary>The files of a server, which may be Apache's. The server keeps writing them, and deletes old ones.</summary>
/// <param name="Snapshots">The directory of the snapshots.</param>
/// <param name="Logs">The directory of the transaction logs.</param>
internal sealed record BackupSource(string Snapshots, string Logs)
{
    /// <summary>Longer than any transaction that servers write: a larger length is damage.</summary>
    public const int MaxTxn = LimitSettings.MaxRecordSize;

    private static readonly FileDisk ReadOnlyDisk = new() { IsReadOnly = true };

    public FileDisk Disk { get; } = ReadOnlyDisk;

    public UsableSnapshots Usable { get; private init; } = new(ReadOnlyDisk, Snapshots, Logs);

    /// <summary>Asks the running server for its last confirmed change; null if it is stopped.</summary>
    public Func<Task<Zxid>>? Ask { get; init; }

    /// <summary>The server's address.</summary>
    public string? Server { get; init; }

    /// <summary>The election ports of its ensemble, as host:port; null if its configuration is not at hand.</summary>
    public IReadOnlyList<string>? ElectionPorts { get; init; }

    /// <summary>The directory that the configuration calls <c>dataDir</c>.</summary>
    public string DataDir => Path.GetFileName(Snapshots) == DataFiles.Version ? Path.GetDirectoryName(Snapshots)! : Snapshots;

    public bool HasLog => DataFiles.Logs(Disk, Logs).Count > 0;

    /// <summary>True if a directory, or its subdirectory version-2, has a snapshot.</summary>
    public static bool IsIn(string dataDir) => DataFiles.Snapshots(ReadOnlyDisk, Inner(dataDir)).Count > 0;

    /// <summary>Finds the directories of a data directory, or of its subdirectory version-2.</summary>
    /// <exception cref="StorageException">There are no such files, or the newest log is missing.</exception>
    public static BackupSource In(string dataDir, string logDir)
    {
        var source = new BackupSource(Inner(dataDir), Inner(logDir));
        if (!IsIn(dataDir))
        {
            throw new StorageException(File.Exists(Path.Combine(source.DataDir, MyIdFile.Name))
                ? $"The server of {source.DataDir} has no data yet. Back up or read the files of another member."
                : $"{source.Snapshots} is not the data directory of a server: no file is named snapshot.ZXID.");
        }

        return new NewestLogFile(source.Disk, source.Snapshots, source.Logs).Missing() is { } missing
            ? throw new StorageException(missing)
            : source;
    }

    /// <summary>The files of this process's server, which remembers the snapshots that it has checked.</summary>
    public static BackupSource Of(DataDirectory directory) =>
        new(directory.Snapshots, directory.Logs) { Usable = directory.Usable };

    public static string[] ElectionPortsOf(EnsembleConfig? ensemble) =>
        [.. (ensemble?.Members.Values ?? []).Select(member => member.Addresses[0].ForElections)];

    public static DateTimeOffset WrittenAt(UsableSnapshot snapshot) => new(File.GetLastWriteTimeUtc(snapshot.Path));

    /// <summary>The last transaction that the server would have after a start.</summary>
    /// <exception cref="StorageException">The server would not start: a file is damaged or missing.</exception>
    public Zxid LastOnDisk() => new Recovery(Disk, Snapshots, Logs, MaxTxn).Scan().LastZxid;

    /// <inheritdoc cref="HistoryFiles.Read(Zxid, Zxid, TxnTaker)"/>
    public bool Read(Zxid after, Zxid upTo, TxnTaker take) => new HistoryFiles(Disk, Snapshots, Logs, MaxTxn).Read(after, upTo, take);

    public LogCursor CursorAfter(Zxid last) => new(Disk, Snapshots, Logs, MaxTxn) { Last = last };

    /// <summary>True if a transaction can follow another, and no file shows changes between them.</summary>
    public bool Follows(Zxid next, Zxid last) =>
        TxnLogFormat.Follows(next, last) && !HasFileBetween(last, new Zxid(next.Value - 1));

    /// <summary>True if a log or a snapshot has a zxid between two others. Then changes lie between these two.</summary>
    public bool HasFileBetween(Zxid after, Zxid before)
    {
        // The server may still be writing the first record of a log that follows directly.
        var logs = DataFiles.Logs(Disk, Logs).Where(log => log.Zxid < before && log.Zxid > after && !TxnLogFormat.Follows(log.Zxid, after));
        return logs.Any(log => !IsCopy(log)) || Usable.NewestFirst(name => name > after && name < before).Any();
    }

    private bool IsCopy((Zxid Zxid, string Path) log) => TxnLogReader.FirstIn(Disk, log.Path) < log.Zxid;

    private static string Inner(string directory)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        var inner = Path.Combine(full, DataFiles.Version);
        return Directory.Exists(inner) ? inner : full;
    }
}
