using System.Net.Sockets;
using Quoll.Server.Loop;
using Quoll.Server.Ports;

namespace Quoll.Server.Epoll;

/// <summary>
/// A server's pollers. Clients get theirs in turn. Other servers have one of their own, so that a ping from the leader
/// does not wait behind thousands of clients.
/// </summary>
internal sealed class Pollers(PeerLoop loop, int threads, bool hasPeers) : IDisposable
{
    private readonly Poller[] _ofClients =
        [.. Enumerable.Range(0, threads).Select(_ => new Poller(loop, "quoll clients") { SharesReads = threads > 1 })];

    private readonly Poller? _ofPeers = hasPeers ? new Poller(loop, "quoll peers") : null;
    private uint _accepted;

    /// <inheritdoc cref="Poller.Wake"/>
    public void Wake() => _ofClients[0].Wake();

    public SocketConnection ForClient(Socket socket) => new PolledSocket(
        socket, _ofClients[Interlocked.Increment(ref _accepted) % threads], SocketConnection.ClientBuffer);

    public SocketConnection ForPeer(Socket socket) => new PolledSocket(socket, _ofPeers!, SocketConnection.PeerBuffer);

    public void Dispose()
    {
        Array.ForEach(_ofClients, poller => poller.Dispose());
        _ofPeers?.Dispose();
    }
}
