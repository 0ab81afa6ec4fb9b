using Quoll.Server.Config;
using Quoll.Server.Files;

namespace Quoll.Server.Status;

/// <summary>Numbers for Prometheus that Apache's servers do not have.</summary>
internal static class OwnMetrics
{
    public static IEnumerable<Reading> Of(ServerStatus status, ServerCounters counters, QuorumSettings config)
    {
        yield return Reading.Gauge("quoll_has_quorum", status is { Serves: true, IsReadOnly: false } ? 1 : 0);
        yield return Reading.Gauge("quoll_zxids_left", uint.MaxValue - (status.LastProcessed.Value & uint.MaxValue));
        if (config.Ensemble is { } ensemble)
        {
            yield return Reading.Gauge("quoll_is_member", ensemble.Members.ContainsKey(config.ServerId) ? 1 : 0);
            yield return Reading.Gauge("quoll_config_version", ensemble.Version);
        }

        // A disk that hangs may not answer these questions, either.
        if (counters.DiskWaits > TimeSpan.Zero)
            yield break;
        if (counters.Directories is [var (_, data), ..] && BackupNote.AgeIn(Path.GetDirectoryName(data)!) is { } age)
            yield return Reading.Gauge("quoll_backup_age_seconds", (long)age.TotalSeconds);
        foreach (var (name, directory) in counters.Directories)
        {
            if (SpaceOf(directory) is var (free, _))
                yield return Reading.Gauge("quoll_disk_free_bytes", free, name);
        }
    }

    /// <summary>The free bytes and the size of a directory's disk; null if the disk is gone.</summary>
    public static (long Free, long Size)? SpaceOf(string directory)
    {
        try
        {
            var drive = new DriveInfo(directory);
            return (drive.AvailableFreeSpace, drive.TotalSize);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;   // the disk is gone, which the log reports
        }
    }
}
