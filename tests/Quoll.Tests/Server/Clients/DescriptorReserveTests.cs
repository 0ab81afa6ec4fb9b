using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server.Clients;

/// <summary>Clients must not use up the file descriptors of a server.</summary>
public sealed class DescriptorReserveTests
{
    [Theory]
    [InlineData(true, 1 << 20, true)]
    [InlineData(true, 1, false)]
    [InlineData(false, 1, true)]
    public async Task Only_other_servers_may_use_the_reserved_descriptors(bool isClient, long max, bool isServed)
    {
        var stop = TestContext.Current.CancellationToken;
        var port = new Port(isClient ? PortKind.Clients : PortKind.Quorum, IPAddress.Loopback, 0);
        using var listener = port.Bind(backlog: 1);
        using var caller = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await caller.ConnectAsync(listener.LocalEndPoint!, stop);

        var isTaken = new AcceptedConnections(max, NullLogger.Instance).TryServe(
            port, new SocketConnection(await listener.AcceptAsync(stop)),
            async connection => await connection.Transport.Output.WriteAsync(new byte[1], stop));

        Assert.Equal(isServed, isTaken);
        var received = caller.ReceiveAsync(new byte[1], stop).AsTask();
        if (isServed)
            Assert.Equal(1, await received);
        else
            await Assert.ThrowsAsync<SocketException>(() => received);
    }
}
