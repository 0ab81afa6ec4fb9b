using System.Net.Security;
using System.Net.Sockets;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Security;

/// <summary>Slow, broken and half-closed TLS connections, on a server with the heap of a container of 128 MB.</summary>
[Collection(nameof(Undisturbed))]
public sealed class TlsTransportTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly int _port = LoopbackPorts.Free();
    private readonly List<RawClient> _clients = [];

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _authority.Dispose();
    }

    [Theory, EachTransport]
    public async Task Replies_that_the_socket_refuses_arrive_whole_before_the_close(Transport transport)
    {
        await using var server = await StartAsync(transport);
        var (client, _, _) = await OpenAsync(receiveBuffer: 16 * 1024);
        var data = new byte[900_000];
        new Random(1).NextBytes(data);
        await client.DoAsync(Ask.Create("/large", data));

        var close = await client.SendAsync([.. Enumerable.Repeat(Ask.GetData("/large"), 5), Ask.Close]);

        for (var i = 0; i < 5; i++)
            Assert.Equal(data, (await client.ReadReplyAsync()).Read().Buffer());
        Assert.Equal(close, (await client.ReadReplyAsync()).Xid);
        Assert.Null(await client.ReadFrameAsync());
    }

    [Theory, EachTransport]
    public async Task Requests_before_close_notify_run_and_a_corrupt_record_ends_one_connection(Transport transport)
    {
        await using var server = await StartAsync(transport);
        var (leaving, corrupt, other) = (await OpenAsync(), await OpenAsync(), (await OpenAsync()).Client);
        await other.CallAsync(Ask.Exists("/last", watch: true));

        await corrupt.Plain.SendAsync((byte[])[0x17, 3, 3, 0, 40, .. new byte[40]]);
        await leaving.Client.SendAsync(Ask.Create("/last"));
        await leaving.Tls.ShutdownAsync();

        await corrupt.Plain.ReadToEndAsync();
        await leaving.Plain.ReadToEndAsync();
        Assert.Equal(Reply.EventXid, (await other.ReceiveAsync()).Xid);
        await server.UntilSaidAsync($"0x{corrupt.Client.SessionId:x}: it sent a corrupt TLS record");
        Assert.Equal(0, await server.StopAsync());
        Assert.DoesNotContain($"0x{leaving.Client.SessionId:x}: it sent", server.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("exception", server.Output, StringComparison.OrdinalIgnoreCase);
    }

    [Theory, EachTransport]
    public async Task Writes_before_close_notify_are_answered(Transport transport)
    {
        await using var server = await StartAsync(transport);
        var (client, tls, _) = await OpenAsync();

        await client.SendAsync([.. Enumerable.Range(0, 50).Select(i => Ask.Create($"/n{i}"))]);
        await tls.ShutdownAsync();

        for (var i = 0; i < 50; i++)
            Assert.Equal(ErrorCode.Ok, (await client.ReadReplyAsync()).Error);
        Assert.Null(await client.ReadFrameAsync());
    }

    [Theory, EachTransport]
    public async Task More_large_writes_than_the_heap_holds_all_succeed(Transport transport)
    {
        await using var server = await StartAsync(transport);
        var (writers, write) = (new List<RawClient>(), Ask.SetData("/", new byte[1_000_000]));
        while (writers.Count < 100)
            writers.Add((await OpenAsync()).Client);

        var replies = await Task.WhenAll(writers.Select(writer => writer.CallAsync(write)));

        Assert.All(replies, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
    }

    [Theory, EachTransport]
    public async Task A_client_that_ends_its_sending_half_still_gets_a_waiting_reply(Transport transport)
    {
        await using var server = await StartAsync(transport);
        var (client, _, plain) = await OpenAsync(receiveBuffer: 16 * 1024);
        await client.DoAsync(Ask.Create("/large", new byte[900_000]));

        await client.SendAsync(Ask.GetData("/large"));
        await server.UntilAsync("the answer is under way", () => plain.Socket.Available > 0);
        plain.FinishSending();

        Assert.Equal(900_000, (await client.ReadReplyAsync()).Read().Buffer()!.Length);
        Assert.Null(await client.ReadFrameAsync());
    }

    [Theory, EachTransport]
    public async Task Records_may_arrive_one_byte_at_a_time_and_a_truncated_one_is_not_executed(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var plain = await RawClient.DialAsync(_port);
        await using var line = new Trickle(plain.Socket);
        using var client = await RawClient.OpenAsync(await TlsSocket.SecureAsync(line, key: null), timeout: 600_000);
        await client.DoAsync(Ask.Create("/whole", new byte[3000]));

        line.DroppedBytes = 1;
        await client.SendAsync(Ask.Create("/truncated"));
        plain.FinishSending();
        await plain.ReadToEndAsync();

        var other = (await OpenAsync()).Client;
        Assert.Equal(ErrorCode.NoNode, (await other.CallAsync(Ask.Exists("/truncated"))).Error);
    }

    [Theory, EachTransport]
    public async Task An_invalid_frame_closes_the_connection_and_leaves_its_session_alive(Transport transport)
    {
        await using var server = await StartAsync(transport);
        var (client, _, plain) = await OpenAsync();
        await client.DoAsync(Ask.Create("/mine", [], CreateMode.Ephemeral));

        await client.SendAsync((byte[])[0x7f, 0xff, 0xff, 0xff, 0]);
        await plain.ReadToEndAsync();

        Assert.Equal(ErrorCode.Ok, (await (await OpenAsync()).Client.CallAsync(Ask.Exists("/mine"))).Error);
    }

    [Theory, EachTransport]
    public async Task A_client_that_never_reads_keeps_no_socket_and_does_not_delay_a_stop(Transport transport)
    {
        await using var server = await StartAsync(transport, "nio.sessionlessCnxnTimeout=3000");
        var staying = (await OpenAsync(receiveBuffer: 4096)).Client;
        await staying.DoAsync(Ask.Create("/large", new byte[900_000]));
        var sockets = server.OpenSockets();

        await staying.SendAsync(Ask.GetData("/large"));
        await (await OpenAsync(receiveBuffer: 4096)).Client.SendAsync(Ask.GetData("/large"), Ask.Close);

        await server.UntilAsync("its socket is closed", () => server.OpenSockets() <= sockets);
        Assert.Equal(0, await server.StopAsync());
        Assert.DoesNotContain("exception", server.Output, StringComparison.OrdinalIgnoreCase);
    }

    private Task<ServerProcess> StartAsync(Transport transport, string more = "") => ServerProcess.StartAsync(
        transport.Kind, new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "6000000" }, transport.Setting,
        $"secureClientPort={_port}", $"ssl.keyStore.location={_authority.Issue("CN=server", ["localhost"])}",
        "ssl.clientAuth=none", "maxClientCnxns=0", "maxSessionTimeout=600000", more);

    private async Task<(RawClient Client, SslStream Tls, RawClient Plain)> OpenAsync(int receiveBuffer = 0)
    {
        var plain = await RawClient.DialAsync(_port, receiveBuffer);
        var tls = await TlsSocket.SecureAsync(new NetworkStream(plain.Socket), key: null);
        _clients.AddRange(plain, await RawClient.OpenAsync(tls, timeout: 600_000));
        return (_clients[^1], tls, plain);
    }

    /// <summary>Sends each byte in a packet of its own.</summary>
    private sealed class Trickle(Socket socket) : NetworkStream(socket)
    {
        /// <summary>So many bytes at the end of each write are not sent.</summary>
        public int DroppedBytes { get; set; }

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Socket.NoDelay = true;
            for (var at = 0; at < buffer.Length - DroppedBytes; at++)
                await base.WriteAsync(buffer.Slice(at, 1), cancellationToken);
        }
    }
}
