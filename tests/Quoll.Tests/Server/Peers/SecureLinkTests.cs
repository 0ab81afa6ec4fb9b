using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Quoll.Server.Peers;
using Quoll.Server.Ports;
using Quoll.Server.Tls;
using Quoll.Tests.Server.Clients;
using Quoll.Tests.Server.Tls;

namespace Quoll.Tests.Server.Peers;

/// <summary>Links between two servers with TLS, with and without epoll.</summary>
public sealed class SecureLinkTests : SecurityScratch
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, 4, 1)]
    [InlineData(true, 10, 2)]
    [InlineData(false, 4, 1)]
    [InlineData(false, 10, 2)]
    public async Task Bytes_and_records_that_arrived_with_the_login_are_received(bool polls, int ofLogin, int records)
    {
        using var host = new LoopHost();
        await using var ends = await ConnectAsync(host, polls);
        for (var i = 0; i < records; i++)
            await ends.There.Output.WriteAsync(new byte[10], Token);
        var ahead = await ends.Here.Input.ReadAtLeastAsync(10, Token);
        ends.Here.Input.AdvanceTo(ahead.Buffer.GetPosition(ofLogin));
        var link = new PeerLink(host.Loop, host.Links);

        var run = link.RunAsync(ends.Here, _ => { });

        await UntilReceivedAsync(host, link);
        host.Loop.Post(_ => link.Abort());
        await run.WaitAsync(Timeout, Token);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 40_000)]
    [InlineData(false, 40_000)]
    public async Task A_close_notify_ends_the_link_although_the_socket_stays_open(bool polls, int length)
    {
        using var host = new LoopHost();
        await using var ends = await ConnectAsync(host, polls);
        var run = new PeerLink(host.Loop, host.Links).RunAsync(ends.Here, _ => { });

        await ends.There.Output.WriteAsync(new byte[length], Token);
        await ends.There.DisposeAsync();

        await run.WaitAsync(Timeout, Token);
        Assert.Empty(host.Failures);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_corrupt_record_ends_the_link_and_not_the_server(bool polls)
    {
        using var host = new LoopHost();
        await using var ends = await ConnectAsync(host, polls);
        var run = new PeerLink(host.Loop, host.Links).RunAsync(ends.Here, _ => { });
        byte[] record = [23, 3, 3, 0, 32, .. new byte[32]];

        await ends.There.Plain.Transport.Output.WriteAsync(record, Token);

        await run.WaitAsync(Timeout, Token);
        Assert.Empty(host.Failures);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_link_receives_while_its_own_bytes_wait_and_sends_them_all_before_it_closes(bool polls)
    {
        using var host = new LoopHost();
        await using var ends = await ConnectAsync(host, polls);
        var link = new PeerLink(host.Loop, host.Links);
        var run = link.RunAsync(ends.Here, _ => { });
        var sent = new byte[16 * 1024 * 1024];
        new Random(1).NextBytes(sent);
        await host.Loop.PostAsync(_ =>
        {
            link.Send(sent);
            link.CloseWhenSent();
            link.Flush();
        });

        await ends.There.Output.WriteAsync(new byte[10], Token);

        await UntilReceivedAsync(host, link);
        var received = await ends.There.Input.ReadAtLeastAsync(sent.Length, Token).AsTask().WaitAsync(Timeout, Token);
        Assert.True(sent.AsSpan().SequenceEqual(received.Buffer.ToArray()));
        await run.WaitAsync(Timeout, Token);
    }

    private static async Task UntilReceivedAsync(LoopHost host, PeerLink link)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        while (!await host.Loop.AskAsync(_ => link.HasReceived))
        {
            Assert.False(deadline.IsCancellationRequested, "the link has received nothing");
            await Task.Yield();
        }
    }

    private async Task<Ends> ConnectAsync(LoopHost host, bool polls)
    {
        Start("sslQuorum=true");
        var (here, socket) = await host.DialAsync(polls);
        ConnectionContext there = new SocketConnection(socket);
        var both = await Task.WhenAll(Security.DialAsync(here, "a"), Security.AcceptAsync(there));
        return new Ends(both[0], both[1]);
    }

    private sealed record Ends(SecureConnection Here, SecureConnection There) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Here.DisposeAsync();
            await There.DisposeAsync();
            await There.Plain.DisposeAsync();
        }
    }
}
