using System.Net;
using System.Net.Sockets;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server.Clients;

/// <summary>A fixed receive buffer saves memory, but slows uploads over long distances.</summary>
public sealed class ReceiveBufferTests
{
    [Theory]
    [InlineData(nameof(PortKind.Clients), 512L, true)]
    [InlineData(nameof(PortKind.SecureClients), 1024L, true)]
    [InlineData(nameof(PortKind.Clients), 1025L, false)]
    [InlineData(nameof(PortKind.Clients), null, false)]
    [InlineData(nameof(PortKind.Quorum), 512L, false)]
    [InlineData(nameof(PortKind.Observers), 512L, false)]
    public void Only_the_buffers_of_clients_under_a_small_limit_cannot_grow(string kind, long? megabytes, bool isFixed)
    {
        const int SocketLevel = 1, BufferLocks = 72, ReceiveLock = 2;
        var showsLocks = OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(5, 15);
        Assert.SkipUnless(showsLocks, "SO_BUF_LOCK needs Linux 5.15");
        var port = new Port(Enum.Parse<PortKind>(kind), IPAddress.Loopback, 0);
        using var listener = port.Bind(backlog: 1, megabytes << 20);
        using var caller = new Socket(SocketType.Stream, ProtocolType.Tcp);
        caller.Connect(listener.LocalEndPoint!);
        using var accepted = listener.Accept();

        var locks = new byte[sizeof(int)];
        accepted.GetRawSocketOption(SocketLevel, BufferLocks, locks);

        Assert.Equal(isFixed ? ReceiveLock : 0, BitConverter.ToInt32(locks));
    }
}
