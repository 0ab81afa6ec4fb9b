using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server.Clients;

/// <summary>Clients must not use up the file descriptors of a server.</summary>
public sealed class DescriptorReserveTests
{
    private int _closed;

    [Fact]
    public async Task A_client_is_accepted_if_many_descriptors_are_left()
    {
        await using var listener = await ListenAsync(port: 0, max: 1 << 20);

        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.EndPoint, TestContext.Current.CancellationToken);

        await using var connection = await listener.AcceptAsync(TestContext.Current.CancellationToken);
        Assert.NotNull(connection);
        Assert.Equal(0, _closed);
    }

    [Fact]
    public async Task A_client_is_disconnected_if_few_descriptors_are_left()
    {
        await using var listener = await ListenAsync(port: 0, max: 1);
        var accepted = listener.AcceptAsync(TestContext.Current.CancellationToken).AsTask();

        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await client.ConnectAsync(listener.EndPoint, TestContext.Current.CancellationToken);
            Assert.Equal(0, await client.ReceiveAsync(new byte[1], TestContext.Current.CancellationToken));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The connection may also be reset.
        }

        Assert.Equal(1, _closed);
        await listener.UnbindAsync(TestContext.Current.CancellationToken);
        Assert.Null(await accepted);
    }

    [Fact]
    public async Task Other_servers_may_use_the_reserved_descriptors()
    {
        await using var listener = await ListenAsync(port: 2181, max: 1);

        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await server.ConnectAsync(listener.EndPoint, TestContext.Current.CancellationToken);

        await using var connection = await listener.AcceptAsync(TestContext.Current.CancellationToken);
        Assert.NotNull(connection);
    }

    private ValueTask<IConnectionListener> ListenAsync(int port, long max)
    {
        var sockets = KestrelSockets.Create(NullLoggerFactory.Instance, _ => { });
        var reserve = new DescriptorReserve(sockets, [port], max, () => _closed++);
        return reserve.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), TestContext.Current.CancellationToken);
    }
}
