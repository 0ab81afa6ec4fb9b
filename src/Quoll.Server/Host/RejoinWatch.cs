using Quoll.Server.Loop;
using Quoll.Storage;

namespace Quoll.Server.Host;

/// <summary>Tells the peer once about each request that <c>quoll rejoin</c> has put into the data directory.</summary>
/// <param name="directory">The directory of the snapshots.</param>
/// <param name="loop">Runs the peer.</param>
internal sealed class RejoinWatch(string directory, PeerLoop loop)
{
    private readonly string _file = Path.Combine(directory, MemberNotes.Rejoin);
    private int _isLooking;
    private DateTime? _posted;

    /// <summary>Called regularly. While the disk hangs, only one caller waits for it.</summary>
    public void Look()
    {
        if (Interlocked.Exchange(ref _isLooking, 1) != 0)
            return;
        var file = new FileInfo(_file);
        if (file.Exists && file.LastWriteTimeUtc != _posted)
        {
            _posted = file.LastWriteTimeUtc;
            loop.Post(peer => peer.OnRejoinRequested());
        }

        Volatile.Write(ref _isLooking, 0);
    }
}
