using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Quoll.Server.Ports;

/// <summary>Opens each port with the transport for its number. Adds the address and port to a socket error.</summary>
internal sealed class SocketsByPort(Func<int, IConnectionListenerFactory> transportOf) : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            return await transportOf(((IPEndPoint)endpoint).Port).BindAsync(endpoint, cancellationToken);
        }
        catch (SocketException e)
        {
            throw new SocketException((int)e.SocketErrorCode, $"{endpoint}: {e.Message}");
        }
    }
}
