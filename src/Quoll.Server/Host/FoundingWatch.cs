using Quoll.Server.Files;
using Quoll.Server.Peers;

namespace Quoll.Server.Host;

/// <summary>Restarts a server with an <see cref="AskFirstFile"/> as a new one, once all members are empty.</summary>
internal sealed class FoundingWatch(ServerParts parts)
{
    private volatile bool _isDecided = !parts.Peer.MayBeFounder;

    /// <summary>Called regularly.</summary>
    public void Look()
    {
        if (_isDecided)
            return;
        parts.Peer.Loop.Post(peer =>
        {
            if (!_isDecided && peer.IsEnsembleEmpty)
                _ = Task.Run(Restart);
            _isDecided |= peer.IsEnsembleEmpty || peer.Introspection is { Serves: true, IsReadOnly: false };
        });
    }

    private void Restart()
    {
        try
        {
            new AskFirstFile(parts.Peer.Directory.Disk, parts.Context.Config).Delete();
            parts.Context.Logger.EnsembleIsNew();
            parts.Restart();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            parts.Peer.Fail(e);
        }
    }
}
