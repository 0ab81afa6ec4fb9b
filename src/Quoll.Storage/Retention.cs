using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>Deletes snapshots and logs that are no longer needed (<c>PurgeTxnLog</c>).</summary>
public static class Retention
{
    /// <summary>
    /// Keeps the newest complete snapshots, and every log that may have transactions after the oldest of them. Returns the deleted files.
    /// </summary>
    public static IReadOnlyList<string> Purge(IDisk disk, string snapshotDirectory, string logDirectory, int keep) =>
        OldestToKeep(disk, snapshotDirectory, keep) is { } oldest ? DeleteBefore(disk, snapshotDirectory, logDirectory, oldest) : [];

    /// <summary>Returns the oldest snapshot to keep, so that this many complete ones remain; null if nothing is older.</summary>
    /// <param name="disk">The disk.</param>
    /// <param name="snapshotDirectory">The directory of the snapshots.</param>
    /// <param name="keep">The number of snapshots to keep.</param>
    /// <param name="last">The last transaction. A snapshot named after a later one is a copy made by hand. Null if unknown.</param>
    internal static Zxid? OldestToKeep(IDisk disk, string snapshotDirectory, int keep, Zxid? last = null)
    {
        var snapshots = DataFiles.Snapshots(disk, snapshotDirectory).FindAll(snapshot => !(snapshot.Zxid > last));
        return IndexOfOldestKept(disk, snapshots, keep) is > 0 and var oldest ? snapshots[oldest].Zxid : null;
    }

    /// <summary>
    /// Deletes the files that are older than a snapshot, and every log without transactions after it; nothing if there is no such snapshot.
    /// Returns the deleted files.
    /// </summary>
    internal static IReadOnlyList<string> DeleteBefore(IDisk disk, string snapshotDirectory, string logDirectory, Zxid oldestKept)
    {
        var snapshots = DataFiles.Snapshots(disk, snapshotDirectory);
        var oldest = snapshots.FindIndex(snapshot => snapshot.Zxid == oldestKept);
        if (oldest < 0)
            return [];
        var logs = DataFiles.Logs(disk, logDirectory);
        var firstNeeded = logs.FindLastIndex(log => log.Zxid <= oldestKept.Next);
        var doomed = snapshots.Take(oldest)
            .Concat(logs.Take(Math.Max(firstNeeded, 0)))
            .Select(file => file.Path)
            .ToList();
        foreach (var path in doomed)
            disk.Delete(path);
        disk.SyncDirectory(snapshotDirectory);
        if (logDirectory != snapshotDirectory)
            disk.SyncDirectory(logDirectory);
        return doomed;
    }

    // A crashed Apache server may have left an incomplete snapshot under a valid name. It is not counted.
    private static int IndexOfOldestKept(IDisk disk, List<(Zxid Zxid, string Path)> snapshots, int keep)
    {
        for (var i = snapshots.Count - 1; i >= 0; i--)
        {
            if (SnapshotReader.LooksWhole(disk, snapshots[i].Path) && --keep == 0)
                return i;
        }

        return -1;
    }
}
