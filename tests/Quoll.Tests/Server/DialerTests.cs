using System.Net;
using System.Net.Sockets;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server;

public sealed class DialerTests
{
    // A server that stops resets the connections in its backlog. The moment of the reset differs in each round.
    [Fact]
    public async Task A_connection_that_is_reset_at_once_is_returned_or_has_a_reason()
    {
        const int Rounds = 2000;
        using var dialer = new Dialer(TimeSpan.FromMinutes(1), keepAlive: false);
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
