using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quoll.Server.Epoll;
using Quoll.Server.Peers;
using Quoll.Tests.Server.Clients;

namespace Quoll.Tests.Server.Peers;

public sealed class PeerLinkTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_that_breaks_while_the_server_sends_ends_and_the_server_continues(bool polls)
    {
        using var host = new LoopHost();
        var (here, there) = await host.DialAsync(polls);
        await using var dialed = here;

        // No data arrives, so the server notices only on sending that the connection is broken.
        var quiet = new Pipe();
        var pipes = new Duplex(quiet.Reader, dialed.Transport.Output);
        var context = new DefaultConnectionContext("test", pipes, pipes);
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_server_that_is_a_hundred_megabytes_behind_receives_them_all(bool polls)
    {
        const int Parts = 100;
        using var host = new LoopHost();
        var (here, there) = await host.DialAsync(polls);
        var link = new PeerLink(host.Loop, host.Links);
        var run = RunAsync();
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

        await using var all = new NetworkStream(there, ownsSocket: true);
        var taken = 0L;
        while (await all.ReadAsync(part, TestContext.Current.CancellationToken) is > 0 and var read)
            taken += read;

        Assert.Equal(Parts * (long)part.Length, taken);
        await run.WaitAsync(Timeout, TestContext.Current.CancellationToken);

        async Task RunAsync()
        {
            await using (here)
                await link.RunAsync(here, _ => { });
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_abort_ends_a_link_to_a_server_that_reads_nothing(bool polls)
    {
        using var host = new LoopHost();
        var (here, there) = await host.DialAsync(polls);
        using var deaf = there;
        await using var dialed = here;
        var link = new PeerLink(host.Loop, host.Links);
        var run = link.RunAsync(dialed, _ => { });

        host.Loop.Post(_ =>
        {
            link.Send(new byte[32 * 1024 * 1024]);
            link.Flush();
            link.Abort();
        });

        await run.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Assert.Empty(host.Failures);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Bytes_that_the_login_has_read_ahead_are_received(bool polls)
    {
        using var host = new LoopHost();
        var (here, there) = await host.DialAsync(polls);
        await using var dialed = here;
        await there.SendAsync(new byte[10], TestContext.Current.CancellationToken);
        var ahead = await dialed.Transport.Input.ReadAtLeastAsync(10, TestContext.Current.CancellationToken);
        dialed.Transport.Input.AdvanceTo(ahead.Buffer.GetPosition(4));
        var link = new PeerLink(host.Loop, host.Links);

        var run = link.RunAsync(dialed, _ => { });

        Assert.True(await host.Loop.AskAsync(_ => link.HasReceived));
        there.Close();
        await run.WaitAsync(Timeout, TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 10)]
    [InlineData(true, 32 * 1024)]
    [InlineData(true, 40_000)]
    [InlineData(false, 10)]
    public async Task A_link_ends_if_the_close_has_arrived_together_with_the_last_bytes(bool polls, int length)
    {
        using var host = new LoopHost();
        var (here, there) = await host.DialAsync(polls);
        await using var dialed = here;
        await there.SendAsync(new byte[length], TestContext.Current.CancellationToken);
        there.Close();

        var run = new PeerLink(host.Loop, host.Links).RunAsync(dialed, _ => { });

        await run.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Assert.Empty(host.Failures);
    }

    [Fact]
    public async Task The_end_of_reading_is_passed_on_without_the_thread_pool()
    {
        using var host = new LoopHost();
        var (here, there) = await host.DialAsync(polls: true);
        using var quiet = there;
        await using var dialed = here;
        Assert.SkipUnless(dialed is PolledSocket, "this system lacks epoll");
        host.Loop.Silence();
        var link = new PeerLink(host.Loop, host.Links);
        var reader = new PolledLinkReader(dialed, (PolledSocket)dialed, link, host.Loop);
        var continued = reader.RunAsync().ContinueWith(
            _ => Environment.CurrentManagedThreadId, CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        reader.Resume();

        reader.Stop();

        Assert.True(continued.IsCompleted);
        Assert.Equal(Environment.CurrentManagedThreadId, await continued);
    }
}
