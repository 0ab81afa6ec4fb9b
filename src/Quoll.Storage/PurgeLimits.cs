using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>
/// Selects the old files that a server's purge does not delete, by the times at which they were written. The default
/// value selects none.
/// </summary>
/// <param name="FirstStart">The time at which Quoll first used the directory.</param>
/// <param name="KeepsArchive">Older files are moved to <see cref="Retention.Archive"/>.</param>
/// <param name="LastBackup">The time of the last backup, if another one is expected soon.</param>
internal readonly record struct PurgeLimits(DateTime FirstStart, bool KeepsArchive, DateTime? LastBackup)
{
    /// <summary>
    /// Apache's server may have written any of the files, so all snapshots after the basis stay with its logs.
    /// </summary>
    public bool KeepsLaterSnapshots { get; init; }

    public bool IsArchived(string path) => KeepsArchive && File.GetLastWriteTimeUtc(path) < FirstStart;

    /// <summary>
    /// The newest snapshot before the last backup; null if there is none. The next backup reads the logs after it, and
    /// replays them on it if a new epoch has begun.
    /// </summary>
    public (Zxid Zxid, string Path)? BasisIn(List<(Zxid Zxid, string Path)> snapshots)
    {
        if (LastBackup is not { } backup)
            return null;

        // Apache's logs can have a gap that only a snapshot shows, so no log may outlive a later snapshot of Apache's.
        var time = backup > FirstStart ? backup : FirstStart;
        var index = snapshots.FindLastIndex(file => File.GetLastWriteTimeUtc(file.Path) < time);
        return index < 0 ? null : snapshots[index];
    }
}
