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

    /// <summary>On Linux, .NET binds with SO_REUSEADDR, so another process could still listen on the port.</summary>
    public static void MakeExclusive(this Socket bound)
    {
        if (OperatingSystem.IsLinux())
            bound.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, 0);
    }

    /// <summary>The bytes that the other side has acknowledged; always 0 on other systems than Linux.</summary>
    public static long AcknowledgedBytes(this Socket socket)
    {
        const int TcpInfo = 11;
        const int BytesAckedOffset = 120;
        if (!OperatingSystem.IsLinux())
            return 0;
        Span<byte> info = stackalloc byte[BytesAckedOffset + sizeof(long)];
        socket.GetRawSocketOption(Tcp, TcpInfo, info);
        return BitConverter.ToInt64(info[BytesAckedOffset..]);
    }
}
