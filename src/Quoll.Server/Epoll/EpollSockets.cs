using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Quoll.Server.Loop;

namespace Quoll.Server.Epoll;

/// <summary>Opens a port, and gives its connections to the pollers in turn.</summary>
internal sealed class EpollSockets(PeerLoop loop, int threads, int backlog, ILogger logger)
    : IConnectionListenerFactory, IDisposable
{
    /// <summary>The pause after an error that another attempt would meet again, such as a lack of memory.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly Poller[] _pollers =
        [.. Enumerable.Range(0, threads).Select(_ => new Poller(loop) { SharesReads = threads > 1 })];

    private readonly SocketConnectionContextFactory _pipes = new(new() { IOQueueCount = 0 }, logger);
    private uint _accepted;

    /// <inheritdoc cref="Poller.Wake"/>
    public void Wake() => _pollers[0].Wake();

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen(backlog);
            return new(new Listener(this, socket));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(e.Message, e);
        }
    }

    public void Dispose()
    {
        Array.ForEach(_pollers, poller => poller.Dispose());
        _pipes.Dispose();
    }

    private AcceptedSocket Adopt(Socket socket)
    {
        socket.NoDelay = true;
        return new AcceptedSocket(socket, _pollers[_accepted++ % _pollers.Length], _pipes.Create);
    }

    private sealed class Listener(EpollSockets owner, Socket port) : IConnectionListener
    {
        public EndPoint EndPoint { get; } = port.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? socket = null;
                try
                {
                    return owner.Adopt(socket = await port.AcceptAsync(cancellationToken));
                }
                catch (Exception e) when (IsUnbound(e))
                {
                    return null;
                }
                catch (SocketException)
                {
                    // The client has left before it was accepted, or the system is short of something.
                    socket?.Dispose();
                    await Task.Delay(Pause, cancellationToken);
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            port.Dispose();
            return default;
        }

        private static bool IsUnbound(Exception e) =>
            e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted };
    }
}
