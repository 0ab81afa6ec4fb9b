using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Quoll.Server.Ports;

/// <summary>
/// Closes connections of clients that would take the last file descriptors of this process: the log, snapshots and other servers need
/// them. Without a free descriptor, Kestrel would retry Accept in a busy loop.
/// </summary>
/// <param name="inner">The listener.</param>
/// <param name="ports">The ports for clients; connections of other servers may use the reserve.</param>
/// <param name="max">The number of descriptors that this process may have.</param>
/// <param name="onRefused">Called for each connection that is closed.</param>
internal sealed class DescriptorReserve(IConnectionListenerFactory inner, IReadOnlyList<int> ports, long max, Action onRefused)
    : IConnectionListenerFactory
{
    private const int Max = 100;

    /// <summary>The number of reserved descriptors.</summary>
    public static long SizeFor(long max) => Math.Min(Max, max / 4);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var listener = await inner.BindAsync(endpoint, cancellationToken);
        return endpoint is IPEndPoint at && ports.Contains(at.Port) ? new Listener(listener, max - SizeFor(max), onRefused) : listener;
    }

    private sealed class Listener(IConnectionListener inner, long limit, Action onRefused) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken) is { } connection)
            {
                // The system returns the lowest free number, so this number shows how many descriptors are in use.
                if (connection.Features.Get<IConnectionSocketFeature>()!.Socket.Handle < limit)
                    return connection;
                onRefused();
                connection.Abort();
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
