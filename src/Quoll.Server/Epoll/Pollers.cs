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
    /// <summary>A client uses its pipes only for a TLS handshake or a four-letter word.</summary>
    private const int BufferOfClient = 4096;

    private readonly Poller[] _ofClients =
        [.. Enumerable.Range(0, threads).Select(_ => new Poller(loop, "quoll clients") { SharesReads = threads > 1 })];

    private readonly Poller? _ofPeers = hasPeers ? new Poller(loop, "quoll peers") : null;
    private uint _accepted;

    /// <inheritdoc cref="Poller.Wake"/>
    public void Wake() => _ofClients[0].Wake();

    public SocketConnection ForClient(Socket socket) =>
        new PolledSocket(socket, _ofClients[Interlocked.Increment(ref _accepted) % threads], BufferOfClient);

    public SocketConnection ForPeer(Socket socket) => new PolledSocket(socket, _ofPeers!, SocketConnection.LargeBuffer);

    public void Dispose()
    {
        Array.ForEach(_ofClients, poller => poller.Dispose());
        _ofPeers?.Dispose();
    }
}
