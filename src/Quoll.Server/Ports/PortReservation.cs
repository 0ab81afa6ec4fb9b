using System.Net.Sockets;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Ports;

/// <summary>
/// Binds a server's ports while it loads its data. Apache's server does not lock its directory, so a taken port is the
/// first sign that it still runs. The sockets do not listen: clients are refused at once, and try another server.
/// </summary>
internal sealed class PortReservation : IDisposable
{
    private readonly List<Socket> _sockets = [];

    /// <exception cref="SocketException">A port can't be bound. The message names it.</exception>
    public PortReservation(IEnumerable<Port> ports)
    {
        try
        {
            foreach (var port in ports)
                _sockets.Add(port.Bind());
        }
        catch (SocketException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Keeps other servers from listening on these ports.</summary>
    public void KeepOthersOut() => _sockets.ForEach(socket => socket.MakeExclusive());

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());
}
