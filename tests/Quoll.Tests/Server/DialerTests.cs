using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;
using Quoll.Server.Ports;
using Quoll.Tests.Protocol;
using Quoll.Tests.Server.Clients;

namespace Quoll.Tests.Server;

public sealed class DialerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_closed_port_is_reported_as_refused(bool polls)
    {
        using var host = new LoopHost();
        using var closed = new Port(PortKind.Quorum, IPAddress.Loopback, 0).Bind();
        var port = ((IPEndPoint)closed.LocalEndPoint!).Port;

        var (connection, why) = await host.NewDialer(polls).ConnectAsync([("127.0.0.1", port)], DialHints.None);

        Assert.Null(connection);
        Assert.Contains("refused", why, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_silent_address_of_a_member_does_not_hide_the_next_that_no_other_member_has(bool polls)
    {
        using var host = new LoopHost();
        using var name = new LoopbackName("silent open open");
        var dialer = host.NewDialer(polls, new NameMemory(_ => name.Addresses, TimeProvider.System));

        var (connection, why) = await dialer.ConnectAsync(
            [("zk2", name.Port)], DialHints.None with { Taken = [name.Addresses[1]] });

        await using (connection)
        {
            Assert.Equal("", why);
            Assert.Equal(name.Addresses[2], ((IPEndPoint)connection!.RemoteEndPoint!).Address.MapToIPv4());
            Assert.False(name.HasCaller(1));
        }
    }

    // A server that stops resets the connections in its backlog. The moment of the reset differs in each round.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_that_is_reset_at_once_is_returned_or_has_a_reason(bool polls)
    {
        const int Rounds = 2000;
        using var host = new LoopHost();
        var dialer = host.NewDialer(polls);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var resets = Task.Factory.StartNew(
            Reset, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        for (var round = 0; round < Rounds; round++)
        {
            var (connection, why) = await dialer.ConnectAsync([("127.0.0.1", port)], DialHints.None);
            await using (connection)
                Assert.Equal(connection is null, why.Length > 0);
        }

        await resets;

        void Reset()
        {
            for (var round = 0; round < Rounds; round++)
                listener.AcceptSocket().Close(timeout: 0);
        }
    }
}
