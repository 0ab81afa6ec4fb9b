using System.Net;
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
        foreach (var port in ports)
        {
            try
            {
                Bind(port);
            }
            catch (SocketException e)
            {
                Dispose();
                throw new SocketException((int)e.SocketErrorCode, $"{port}: {e.Message}");
            }
        }
    }

    /// <summary>Keeps other servers from listening on these ports.</summary>
    public void KeepOthersOut() => _sockets.ForEach(socket => socket.MakeExclusive());

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    private void Bind(Port port)
    {
        try
        {
            Bind(port, port.Address ?? IPAddress.IPv6Any);
        }
        catch (SocketException e) when (port.Address is null && e.SocketErrorCode != SocketError.AddressAlreadyInUse)
        {
            Bind(port, IPAddress.Any);   // this machine has no IPv6
        }
    }

    private void Bind(Port port, IPAddress address)
    {
        var socket = port.IsTcp
            ? new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
            : new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        _sockets.Add(socket);
        if (address.Equals(IPAddress.IPv6Any))
            socket.DualMode = true;
        socket.Bind(new IPEndPoint(address, port.Number));
    }
}
