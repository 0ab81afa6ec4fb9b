using Microsoft.AspNetCore.Connections;
using Quoll.Server.Ports;

namespace Quoll.Server.Tls;

internal static class ConnectionLayers
{
    extension(ConnectionContext connection)
    {
        /// <summary>The connection itself, or the one below its TLS; null within the process, and for HTTP.</summary>
        public SocketConnection? Tcp => ((connection as SecureConnection)?.Plain ?? connection) as SocketConnection;
    }
}
