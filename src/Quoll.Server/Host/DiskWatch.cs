using Microsoft.Extensions.Logging;
using Quoll.Protocol.Platform;
using Quoll.Server.Status;

namespace Quoll.Server.Host;

/// <summary>Logs a disk that hangs. Such a disk returns no error, and every change waits for it.</summary>
internal sealed class DiskWatch(ILogger logger, ServerCounters counters, string directory)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);
    private TimeSpan? _loggedAt;

    /// <summary>False if the file system of a folder has less than 1 MB free. Some report no size at all.</summary>
    public static bool HasRoomForFiles(string folder)
    {
        try
        {
            return DiskSpace.Of(folder) is (Free: >= 1024 * 1024, _) or (_, Size: 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;   // the disk is gone, which the next write reports
        }
    }

    /// <param name="waits">Returns the time for which the disk has not answered.</param>
    public void Look(TimeSpan waits)
    {
        counters.DiskWaits = waits < Timeout ? TimeSpan.Zero : waits;
        if (waits < Timeout)
        {
            _loggedAt = null;
        }
        else if (!(waits - _loggedAt < Pause))
        {
            _loggedAt = waits;
            logger.DiskHangs(directory, (long)waits.TotalSeconds);
        }
    }
}
