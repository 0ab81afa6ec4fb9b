using Quoll.Core;

namespace Quoll.Server.Loop;

/// <summary>Closes connections whose clients take too long to log in, or to read the last replies.</summary>
/// <param name="timeout">
/// The longest time that a connection may be without a session or a required identity (<c>nio.sessionlessCnxnTimeout</c>).
/// </param>
internal sealed class SlowClients(TimeSpan timeout)
{
    private readonly HashSet<ClientConnection> _newcomers = [];
    private readonly HashSet<ClientConnection> _leaving = [];

    /// <summary>Called for each connection that is closed because it has no session.</summary>
    public Action OnExpired { get; init; } = () => { };

    public void OnOpened(ClientConnection connection) => _newcomers.Add(connection);

    /// <summary>The server closes the connection once the client has read the last replies. Some clients never do.</summary>
    public void OnClosing(ClientConnection connection) => _leaving.Add(connection);

    public void OnClosed(ClientConnection connection)
    {
        _newcomers.Remove(connection);
        _leaving.Remove(connection);
    }

    /// <summary>Closes the connections whose time is over.</summary>
    public void Drop(QuorumPeer peer)
    {
        _newcomers.RemoveWhere(newcomer =>
        {
            if (PeerLoop.Now - newcomer.Opened <= timeout.TotalMilliseconds)
                return false;
            if (newcomer.Client!.SessionId != 0)
                return peer.RequireIdentity(newcomer.Client);
            newcomer.Abort();
            OnExpired();
            return true;
        });
        foreach (var connection in _leaving)
        {
            if (PeerLoop.Now - connection.WaitsSince > timeout.TotalMilliseconds)
                connection.Abort();
        }
    }
}
