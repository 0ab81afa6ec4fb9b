using Microsoft.Extensions.Logging;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Storage;

namespace Quoll.Server.Host;

/// <summary>Chooses the oldest snapshot that a running server keeps, and lets the peer delete the files before it.</summary>
internal sealed class Purging(DataDirectory directory, int keep, PeerLoop loop, ILogger logger)
{
    public async Task RunAsync()
    {
        try
        {
            var last = await loop.AskAsync(peer => peer.LastProcessed);
            var oldest = await Task.Run(() => Retention.OldestToKeep(directory.Disk, directory.Snapshots, directory.Logs, keep, last));
            if (oldest is { } kept)
                loop.Post(peer => peer.Purge(kept));
        }
        catch (OperationCanceledException)
        {
            // The peer has failed: the server stops.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.PurgeFailed(e.Message);
        }
    }
}
