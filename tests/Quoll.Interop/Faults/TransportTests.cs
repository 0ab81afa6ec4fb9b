using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Faults;

/// <summary>With and without epoll, the server serves many connections, and ends each one properly.</summary>
public sealed class TransportTests
{
    [Theory, EachTransport]
    [Keys("nio.epoll")]
    public async Task Ten_thousand_sessions_get_their_event_and_leave_no_socket(Transport transport)
    {
        await using var server = await transport.StartAsync(
            "nio.numSelectorThreads=3", "maxSessionTimeout=600000", "forceSync=no");
        using var witness = await Witness.OpenAsync(server);
        var (sockets, crowd) = (server.OpenSockets(), new List<RawClient>());
        foreach (var some in Enumerable.Range(0, 10_000).Chunk(200))
            crowd.AddRange(await Task.WhenAll(some.Select(_ => WatchAsync())));

        await witness.MakeAsync("/awaited");

        foreach (var client in crowd)
        {
            Assert.NotNull(await client.ReadFrameAsync());

            // A reset frees the port at once, which other tests need.
            client.Socket.Close(timeout: 0);
        }

        await server.UntilAsync("their sockets are closed", () => server.OpenSockets() <= sockets);
        Assert.Equal(transport == Transport.Epoll ? 3 : 0, server.Threads("quoll clients"));

        async Task<RawClient> WatchAsync()
        {
            var client = await RawClient.OpenAsync(server.Port, timeout: 600_000);
            await client.CallAsync(Ask.Exists("/awaited", watch: true));
            return client;
        }
    }

    [Theory, EachTransport]
    public async Task All_requests_before_a_half_close_take_effect(Transport transport)
    {
        await using var server = await transport.StartAsync();
        foreach (var count in (int[])[1, 150, 3000])
        {
            using var client = await RawClient.OpenAsync(server.Port);
            await client.CreateAsync($"/{count}", []);
            var change = client.Frame(Ask.SetData($"/{count}", new byte[100]));

            await client.SendAsync(Enumerable.Repeat(change, count).SelectMany(bytes => bytes).ToArray());
            client.FinishSending();
            await client.ReadToEndAsync();

            using var next = await RawSession.OpenAsync(server.Port);
            Assert.Equal(count, (await next.GetAsync($"/{count}"))!.Version);
        }
    }

    [Theory, EachTransport]
    public async Task Reads_that_wait_for_a_slow_client_are_answered_after_its_half_close(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var client = await RawClient.OpenAsync(server.Port, receiveBuffer: 16 * 1024);
        await client.DoAsync(Ask.Create("/large", new byte[500_000]));

        await client.SendAsync([.. Enumerable.Repeat(Ask.GetData("/large"), 10)]);
        await server.UntilAsync("the first answer is under way", () => client.Socket.Available > 0);
        client.FinishSending();

        for (var i = 0; i < 10; i++)
            Assert.Equal(500_000, (await client.ReadReplyAsync()).Read().Buffer()!.Length);
        Assert.Null(await client.ReadFrameAsync());
    }

    [Theory, EachTransport]
    public async Task Writes_before_a_half_close_are_answered(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var client = await RawClient.OpenAsync(server.Port);

        await client.SendAsync([.. Enumerable.Range(0, 50).Select(i => Ask.Create($"/n{i}"))]);
        client.FinishSending();

        for (var i = 0; i < 50; i++)
            Assert.Equal(ErrorCode.Ok, (await client.ReadReplyAsync()).Error);
        Assert.Null(await client.ReadFrameAsync());
    }

    // The server stands still until the end of the connection has arrived behind the write.
    [Theory, EachTransport(WithApache = true)]
    public async Task Only_Quoll_drops_the_write_of_a_client_that_resumes_and_leaves_before_the_answer(
        Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var first = await RawClient.OpenAsync(server.Port);
        using var resumed = await RawClient.DialAsync(server.Port);
        using var fresh = await RawClient.DialAsync(server.Port);

        server.Suspend();
        await WriteAndFinishAsync(resumed, Ask.Connect(session: first.SessionId, password: first.Password), "/late");
        await WriteAndFinishAsync(fresh, Ask.Connect(), "/new");
        server.Resume();
        await Task.WhenAll(resumed.ReadToEndAsync(), fresh.ReadToEndAsync());

        using var reader = await RawClient.OpenAsync(server.Port);
        Assert.Equal(transport == Transport.Apache, await reader.ExistsAsync("/late"));
        Assert.True(transport == Transport.Apache || await reader.ExistsAsync("/new"));

        static async Task WriteAndFinishAsync(RawClient client, Bytes handshake, string path)
        {
            await client.SendAsync((byte[])[.. handshake.ToFrame(), .. client.Frame(Ask.Create(path))]);
            client.FinishSending();
        }
    }

    [Theory, EachTransport]
    public async Task A_slow_client_gets_each_byte_of_shared_and_copied_replies_in_order(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var client = await RawClient.OpenAsync(server.Port, receiveBuffer: 16 * 1024);
        var data = new byte[50_000];
        new Random(1).NextBytes(data);
        await client.CreateAsync("/p", data);
        await client.CreateAsync($"/p/{Convert.ToHexString(data, 0, 10_000)}", []);
        int[] reads = [12, 4, 8, 3];
        var usual = new Dictionary<int, byte[]>();
        foreach (var read in reads)
            usual[read] = (await client.CallAsync(Ask.Read((OpCode)read, "/p"))).Body;
        var sent = new Random(2).GetItems(reads, 1000);

        await client.SendAsync(
            sent.SelectMany(read => client.Frame(Ask.Read((OpCode)read, "/p"))).ToArray());

        foreach (var read in sent)
            Assert.Equal(usual[read], (await client.ReadReplyAsync()).Body);
    }
}
