using System.Net.Sockets;
using Quoll.Protocol;
using Quoll.Server.Loop;

namespace Quoll.Tests.Server.Clients;

public sealed class ClientConnectionTests : IDisposable
{
    private readonly LoopHost _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Requests_may_arrive_whole_or_in_pieces()
    {
        var client = _host.Connect();
        await client.ShakeHandsAsync();

        Assert.Equal(ErrorCode.Ok, (await client.CallAsync(Ask.Create("/a", "text"))).Error);
        foreach (var one in new Bytes().Buffer(new Bytes().Int(9).Int((int)OpCode.GetData).Raw(Ask.GetData("/a").Body).ToArray()).ToArray())
            await client.SendAsync(new[] { one });

        Assert.Equal("text"u8.ToArray(), (await client.ReceiveAsync()).Read().Buffer());
    }

    [Fact]
    public async Task A_failed_socket_ends_its_connection_and_not_the_server()
    {
        var broken = _host.Connect();
        await broken.ShakeHandsAsync();
        var other = _host.Connect();
        await other.ShakeHandsAsync();

        await broken.FromServer.CompleteAsync(new SocketException((int)SocketError.TimedOut));
        await broken.SendAsync(Ask.Ping);
        await broken.Served;

        Assert.Equal(ErrorCode.Ok, (await other.CallAsync(Ask.Create("/a"))).Error);
        Assert.Empty(_host.Failures);
    }

    [Fact]
    public async Task The_server_still_reads_from_a_client_that_has_not_read_a_long_reply()
    {
        var client = await WithLargeZnodeAsync();
        await client.SendAsync(Ask.GetData("/large"));
        var before = await ReceivedAsync(atLeast: 3);

        await client.SendAsync(Ask.Ping, Ask.Ping);

        Assert.Equal(before + 2, await ReceivedAsync(atLeast: before + 2));
        Assert.Equal(500_000, (await client.ReceiveAsync()).Read().Buffer()!.Length);
        Assert.Equal(ReservedXid.Ping, (await client.ReceiveAsync()).Xid);
        Assert.Equal(ReservedXid.Ping, (await client.ReceiveAsync()).Xid);
    }

    [Fact]
    public async Task The_server_does_not_read_from_a_client_that_sends_many_requests_without_reading()
    {
        var client = await WithLargeZnodeAsync();
        for (var i = 0; i < 50; i++)
            await client.SendAsync(Ask.GetData("/large"));

        // In one step, the peer answers until it has 4 MB to send, which is nine of these replies. One more may have been sent before.
        Assert.InRange(await ReceivedAsync(atLeast: 3), 3, 2 + 1 + 9);

        for (var i = 0; i < 50; i++)
            Assert.Equal(ErrorCode.Ok, (await client.ReceiveAsync()).Error);
    }

    [Fact]
    public async Task Many_large_reads_sent_at_once_are_all_answered_in_order()
    {
        var client = await WithLargeZnodeAsync();
        var last = await client.SendAsync([.. Enumerable.Repeat(Ask.GetData("/large"), 100)]);

        var xids = new List<int>();
        for (var i = 0; i < 100; i++)
            xids.Add((await client.ReceiveAsync()).Xid);

        Assert.Equal(Enumerable.Range(last - 99, 100), xids);
    }

    [Fact]
    public async Task An_event_keeps_its_place_among_the_replies_though_the_client_is_slow()
    {
        var client = await WithLargeZnodeAsync();
        await client.CallAsync(Ask.Exists("/a", watch: true));
        var before = await client.SendAsync(Ask.GetData("/large"), Ask.GetData("/large"));
        await ReceivedAsync(atLeast: 5);
        var other = _host.Connect();
        await other.ShakeHandsAsync();
        await other.CallAsync(Ask.Create("/a"));
        var after = await client.SendAsync(Ask.Exists("/a"));

        var xids = new List<int>();
        while (xids.LastOrDefault() != after)
            xids.Add((await client.ReceiveAsync()).Xid);

        Assert.Equal([before - 1, before, ReservedXid.Notification, after], xids);
    }

    [Fact]
    public async Task A_client_that_reads_gets_all_answers_to_large_reads_between_its_changes()
    {
        var client = await WithLargeZnodeAsync();
        Ask[] asks = [.. Enumerable.Repeat(Ask.GetData("/large"), 100), Ask.Create("/b"), Ask.Exists("/b"), Ask.Create("/c")];
        var last = await client.SendAsync([Ask.Create("/a"), .. asks]);

        for (var xid = last - asks.Length; xid <= last; xid++)
            Assert.Equal(xid, (await client.ReceiveAsync()).Xid);
    }

    [Fact]
    public async Task Replies_before_a_close_arrive_though_the_client_is_slow()
    {
        var client = await WithLargeZnodeAsync();
        var close = await client.SendAsync(Ask.GetData("/large"), Ask.Create("/a"), Ask.GetData("/large"), Ask.Close);

        var replies = new List<Reply>();
        while (replies.LastOrDefault()?.Xid != close)
            replies.Add(await client.ReceiveAsync());

        Assert.Equal(4, replies.Count);
        await client.Served;
    }

    [Fact]
    public async Task A_client_that_does_not_read_the_replies_before_a_close_is_disconnected()
    {
        var client = await WithLargeZnodeAsync();
        await client.SendAsync(Ask.GetData("/large"), Ask.Close);
        var other = _host.Connect();
        await other.ShakeHandsAsync();
        await other.CallAsync(Ask.Create("/later"));

        _host.Loop.Post(new Input(InputKind.Tick));

        await client.Served;
        Assert.Equal(1, await _host.Loop.AskAsync(peer => peer.Introspection.ConnectionCount));
    }

    [Fact]
    public async Task A_client_that_closes_its_side_is_disconnected_and_its_watches_are_removed()
    {
        var client = _host.Connect();
        await client.ShakeHandsAsync();
        await client.SendAsync(Ask.Exists("/a", watch: true), Ask.Create("/b"));

        await client.ToServer.CompleteAsync();
        await client.Served;

        Assert.Equal(0, await _host.Loop.AskAsync(peer => peer.Introspection.WatchCount));
        Assert.Equal(1, await _host.Loop.AskAsync(peer => peer.Introspection.Sessions.Count));
    }

    [Fact]
    public async Task Requests_before_the_end_of_a_connection_are_processed_though_the_end_is_known()
    {
        var client = _host.Connect();
        await client.ShakeHandsAsync();
        client.Server.ConnectionClosed = new CancellationToken(canceled: true);

        await client.SendAsync(Ask.Create("/first"));
        await client.SendAsync(Ask.Create("/last"));
        await client.ToServer.CompleteAsync();
        await client.Served;

        var other = _host.Connect();
        await other.ShakeHandsAsync();
        Assert.Equal(ErrorCode.Ok, (await other.CallAsync(Ask.Exists("/last"))).Error);
    }

    [Fact]
    public async Task A_failed_query_affects_only_its_caller()
    {
        var client = _host.Connect();
        await client.ShakeHandsAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => _host.Loop.AskAsync<int>(_ => throw new InvalidOperationException()));

        Assert.Equal(ErrorCode.Ok, (await client.CallAsync(Ask.Ping)).Error);
        Assert.Empty(_host.Failures);
    }

    // Polls, because a connection continues to read only when the thread pool runs it.
    private async Task<long> ReceivedAsync(long atLeast)
    {
        while (true)
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            var received = await _host.Loop.AskAsync(peer => peer.Introspection.Received);
            if (received >= atLeast)
                return received;
            await Task.Yield();
        }
    }

    private async Task<PipeClient> WithLargeZnodeAsync()
    {
        var client = _host.Connect();
        await client.ShakeHandsAsync();
        Assert.Equal(ErrorCode.Ok, (await client.CallAsync(Ask.Create("/large", new string('x', 500_000)))).Error);
        return client;
    }
}
