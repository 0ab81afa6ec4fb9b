using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quoll.Server.Peers;
using Quoll.Server.Ports;
using Quoll.Tests.Server.Clients;

namespace Quoll.Tests.Server.Peers;

public sealed class PeerLinkTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_connection_that_breaks_while_the_server_sends_ends_and_the_server_continues()
    {
        using var host = new LoopHost();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var here = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await here.ConnectAsync(listener.LocalEndpoint, TestContext.Current.CancellationToken);
        var there = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        await using var dialed = new DialedConnection(here, MemoryPool<byte>.Shared);

        // No data arrives, so the server notices only on sending that the connection is broken.
        var quiet = new Pipe();
        var context = new DefaultConnectionContext(
            "test", new Duplex(quiet.Reader, dialed.Output), new Duplex(quiet.Reader, dialed.Output));
        var link = new PeerLink(host.Loop, host.Links);
        var run = link.RunAsync(context, _ => { });
        there.LingerState = new LingerOption(true, 0);
        there.Close();
        host.Loop.Post(_ =>
        {
            link.Send("words for nobody"u8);
            link.Flush();
        });

        await run.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Assert.Empty(host.Failures);
    }

    [Fact]
    public async Task A_server_that_is_a_hundred_megabytes_behind_receives_them_all()
    {
        const int Parts = 100;
        using var host = new LoopHost();
        var (quiet, pipe) = (new Pipe(), new Pipe());
        var context = new DefaultConnectionContext(
            "test", new Duplex(quiet.Reader, pipe.Writer), new Duplex(pipe.Reader, quiet.Writer));
        var link = new PeerLink(host.Loop, host.Links);
        var run = link.RunAsync(context, _ => { });
        var part = new byte[1024 * 1024];
        host.Loop.Post(_ =>
        {
            for (var i = 0; i < Parts; i++)
            {
                link.Send(part);
                link.Flush();
            }

            link.CloseWhenSent();
        });

        await using var all = pipe.Reader.AsStream();
        var taken = 0L;
        while (await all.ReadAsync(part, TestContext.Current.CancellationToken) is > 0 and var read)
            taken += read;

        Assert.Equal(Parts * (long)part.Length, taken);
        await run.WaitAsync(Timeout, TestContext.Current.CancellationToken);
    }
}
