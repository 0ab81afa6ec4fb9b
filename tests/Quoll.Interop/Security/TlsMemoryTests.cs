using System.Globalization;
using System.Net.Sockets;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Security;

/// <summary>TLS clients in the memory account of a server that sees a container of 128 MB.</summary>
public sealed class TlsMemoryTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly int _port = LoopbackPorts.Free();
    private readonly int _metricsPort = LoopbackPorts.Free();
    private readonly List<RawClient> _clients = [];

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _authority.Dispose();
    }

    [Theory]
    [InlineData("none", 0, 46)]
    [InlineData("none", 140, 46)]
    [InlineData("need", 0, 47)]
    [InlineData("need", 140, 187)]
    public async Task A_client_counts_with_the_CAs_that_are_named_to_it(string demand, int others, int kilobytes)
    {
        _authority.TrustOthers(others);
        await using var server = await StartAsync($"ssl.clientAuth={demand}");

        var client = await OpenAsync(_authority.Issue("CN=alice", []));

        await UntilUsedAsync("connections", kilobytes);
        client.Dispose();
        await UntilUsedAsync("connections", 0);
    }

    [Fact]
    public async Task A_client_counts_with_its_intermediate_CAs()
    {
        using var department = new TestAuthority("Department", _authority);
        await using var server = await StartAsync();
        using var client = ClientProgram.Python(
            "kazoo_tls.py", $"127.0.0.1:{_port}", department.Issue("CN=bob", []), _authority.Trust, "wait");

        await client.ExpectAsync("ok watches");

        await UntilUsedAsync("connections", 52);
    }

    [Fact, Keys("tlsConnectionSizeInKb")]
    public async Task The_operator_can_replace_the_estimate()
    {
        await using var server = await StartAsync("tlsConnectionSizeInKb=32");

        await OpenAsync(_authority.Issue("CN=alice", []));

        await UntilUsedAsync("connections", 32);
    }

    [Fact]
    public async Task A_server_that_refuses_new_clients_takes_large_requests_from_those_that_it_has()
    {
        await using var server = await StartAsync("ssl.clientAuth=none", "tlsConnectionSizeInKb=500");
        await FillAsync(server);

        var replies = await Task.WhenAll(_clients.Select(one => one.CallAsync(Ask.SetData("/", new byte[20_000]))));

        Assert.NotEmpty(replies);
        Assert.All(replies, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
    }

    [Fact]
    public async Task Pipelined_small_records_do_not_grow_the_connections_of_a_full_server()
    {
        const int Requests = 150, Tcp = 6, Cork = 3;
        await using var server = await StartAsync("ssl.clientAuth=none", "tlsConnectionSizeInKb=500");
        using var plain = await RawClient.DialAsync(_port);
        var tls = await TlsSocket.SecureAsync(new NetworkStream(plain.Socket), key: null);
        _clients.Add(await RawClient.OpenAsync(tls, timeout: 600_000));
        await FillAsync(server);

        plain.Socket.SetRawSocketOption(Tcp, Cork, BitConverter.GetBytes(1));
        for (var i = 0; i < Requests; i++)
            await _clients[0].SendAsync(Ask.GetData("/" + new string('x', 80)));
        plain.Socket.SetRawSocketOption(Tcp, Cork, BitConverter.GetBytes(0));
        for (var i = 0; i < Requests; i++)
            Assert.Equal(ErrorCode.NoNode, (await _clients[0].ReadReplyAsync()).Error);

        await UntilUsedAsync("connections", _clients.Count * 500);
    }

    /// <summary>The buffers of these clients' records exceed the 4 MB for received requests.</summary>
    [Fact]
    public async Task Records_of_unfinished_requests_count_as_received_and_keep_no_other_request_waiting()
    {
        await using var server = await StartAsync("ssl.clientAuth=none");
        await BeginRecordsAsync(100);

        await UntilUsedAsync("received", 100 * 48);
        await (await OpenAsync(key: null)).DoAsync(Ask.SetData("/", new byte[1_000_000]));
        _clients.ForEach(client => client.Dispose());
        await UntilUsedAsync("received", 0);
    }

    [Fact]
    public async Task Records_that_would_outgrow_the_container_close_their_clients_and_no_others()
    {
        await using var server = await StartAsync("ssl.clientAuth=none");
        var modest = await OpenAsync(key: null);

        await BeginRecordsAsync(600);

        await server.UntilSaidAsync("its request needs a buffer");
        await modest.DoAsync(Ask.SetData("/", new byte[1_000]));
    }

    private async Task FillAsync(ServerProcess server)
    {
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            while (_clients.Count < 200)
                await OpenAsync(key: null);
        });
        await server.UntilSaidAsync("the memory for connections is used up");
    }

    private async Task BeginRecordsAsync(int clients)
    {
        for (var i = 0; i < clients; i++)
        {
            var plain = await RawClient.DialAsync(_port);
            _clients.Add(plain);
            var tls = await TlsSocket.SecureAsync(new NetworkStream(plain.Socket), key: null);
            await RawClient.OpenAsync(tls, timeout: 600_000);
            await plain.SendAsync((byte[])[0x17, 3, 3, 0x40, 0, .. new byte[3000]]);
        }
    }

    private Task<ServerProcess> StartAsync(params string[] more) => ServerProcess.StartAsync(
        ServerKind.Quoll, new Dictionary<string, string> { ["DOTNET_GCTotalPhysicalMemory"] = "8000000" },
        [
            $"secureClientPort={_port}", $"ssl.keyStore.location={_authority.Issue("CN=server", ["127.0.0.1"])}",
            $"ssl.trustStore.location={_authority.Trust}", "maxSessionTimeout=600000",
            "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            "metricsProvider.httpHost=127.0.0.1", $"metricsProvider.httpPort={_metricsPort}", .. more,
        ]);

    private async Task<RawClient> OpenAsync(string? key)
    {
        _clients.Add(await RawClient.OpenAsync(await TlsSocket.ConnectAsync(_port, key), timeout: 600_000));
        return _clients[^1];
    }

    private async Task UntilUsedAsync(string part, int kilobytes)
    {
        using var http = new HttpClient();
        var (name, line) = ($"quoll_memory_used_bytes{{key=\"{part}\"}} ", "");
        await Deadline.UntilAsync(
            TimeSpan.FromSeconds(30), $"the use of {part} is {kilobytes} KB",
            async () =>
            {
                var all = await http.GetStringAsync(new Uri($"http://127.0.0.1:{_metricsPort}/metrics"));
                line = all.Split('\n').Single(one => one.StartsWith(name, StringComparison.Ordinal));
                return kilobytes == (long)double.Parse(line[name.Length..], CultureInfo.InvariantCulture) / 1024;
            },
            () => line);
    }
}
