using System.Net;
using System.Net.Sockets;

namespace Quoll.Server.Ports;

/// <summary>The purpose of a port.</summary>
internal enum PortKind
{
    Clients,
    SecureClients,
    Quorum,
    Elections,
    Observers,

    /// <summary>The UDP port of <c>electionAlg=0</c>.</summary>
    ElectionDatagrams,
}

/// <summary>A port to listen on.</summary>
/// <param name="Kind">The purpose of the port.</param>
/// <param name="Address">The address; null for every address.</param>
/// <param name="Number">The port; 0 lets the system choose one.</param>
internal sealed record Port(PortKind Kind, IPAddress? Address, int Number)
{
    /// <summary>Up to this limit, a few hundred buffers that have grown can fill the memory beside the heap.</summary>
    private const long SmallMemory = 1024 * 1024 * 1024;

    /// <summary>Linux doubles this, which gives the size that a socket has by default before it grows.</summary>
    private const int FixedReceiveBuffer = 64 * 1024;

    public bool IsTcp => Kind != PortKind.ElectionDatagrams;

    public bool IsForClients => Kind is PortKind.Clients or PortKind.SecureClients;

    /// <summary>True if the system would not open both ports.</summary>
    public bool Overlaps(Port other)
    {
        var sharesAddress = Address is null || other.Address is null || Address.Equals(other.Address);
        return sharesAddress && Number != 0 && (Number, IsTcp) == (other.Number, other.IsTcp);
    }

    /// <summary>Returns a socket that is bound to this port.</summary>
    /// <param name="backlog">The length of its queue of connections; null if it must not listen.</param>
    /// <param name="memoryLimit">See <see cref="ProcessMemory.LimitWithSockets"/>.</param>
    /// <exception cref="SocketException">The port can't be opened. The message names it.</exception>
    public Socket Bind(int? backlog = null, long? memoryLimit = null)
    {
        try
        {
            return Bind(Address ?? IPAddress.IPv6Any, backlog, memoryLimit);
        }
        catch (SocketException e) when (Address is null && e.SocketErrorCode != SocketError.AddressAlreadyInUse)
        {
            return Bind(IPAddress.Any, backlog, memoryLimit);   // this machine has no IPv6
        }
    }

    public override string ToString() => $"{new IPEndPoint(Address ?? IPAddress.Any, Number)}";

    private Socket Bind(IPAddress address, int? backlog, long? memoryLimit)
    {
        Socket? socket = null;
        try
        {
            socket = IsTcp
                ? new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
                : new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;

            // Requests wait in their sockets, which inherit this size. It slows uploads over long distances.
            if (IsForClients && memoryLimit <= SmallMemory)
                socket.ReceiveBufferSize = FixedReceiveBuffer;
            socket.Bind(new IPEndPoint(address, Number));
            if (backlog is { } length)
                socket.Listen(length);
            return socket;
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            throw new SocketException((int)e.SocketErrorCode, $"{this}: {e.Message}");
        }
    }
}
