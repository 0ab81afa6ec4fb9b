using System.Net.Sockets;

namespace Quoll.Protocol.Platform;

/// <summary>The options of TCP for which .NET has no names.</summary>
internal static class TcpOptions
{
    private const int Tcp = (int)SocketOptionLevel.Tcp;
    private const int UserTimeoutOfLinux = 18;
    private const int DropTimeOfMac = 0x80;
    private const int MaxRetransmissionOfWindows = 5;

    /// <summary>Lets the system close a connection whose bytes stay unacknowledged for this time.</summary>
    public static void LimitRetransmissions(this Socket socket, int milliseconds)
    {
        var seconds = (int)Math.Ceiling(milliseconds / 1000.0);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(Tcp, UserTimeoutOfLinux, BitConverter.GetBytes(milliseconds));
        else if (OperatingSystem.IsMacOS())
            socket.SetRawSocketOption(Tcp, DropTimeOfMac, BitConverter.GetBytes(seconds));
        else if (OperatingSystem.IsWindows())
            socket.SetRawSocketOption(Tcp, MaxRetransmissionOfWindows, BitConverter.GetBytes(seconds));
    }

    /// <summary>Linux only: true if a FIN or a reset has arrived. The first byte of TCP_INFO is the state.</summary>
    public static bool IsClosedByOtherSide(this Socket socket)
    {
        const int Info = 11, Closed = 7, CloseWait = 8;
        if (!OperatingSystem.IsLinux())
            return false;
        Span<byte> state = stackalloc byte[1];
        socket.GetRawSocketOption(Tcp, Info, state);
        return state[0] is Closed or CloseWait;
    }

    /// <summary>On Linux, .NET binds with SO_REUSEADDR, so another process could still listen on the port.</summary>
    public static void MakeExclusive(this Socket bound)
    {
        if (OperatingSystem.IsLinux())
            bound.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, 0);
    }

    /// <summary>
    /// Sets TCP_NOTSENT_LOWAT. Without it, Linux buffers megabytes for a slow reader, and reports room only when a
    /// third of them are sent. Bytes in flight do not count, so long lines keep their speed.
    /// </summary>
    public static void LimitUnsentBytes(this Socket socket)
    {
        const int NotSentLowWater = 25;
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(Tcp, NotSentLowWater, BitConverter.GetBytes(32 * 1024));
    }
}
