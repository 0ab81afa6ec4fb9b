using System.Net;
using Quoll.Interop.Admin;
using Quoll.Interop.Security;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Config;

/// <summary>The keys that say where a server listens, what it answers there, and how long it waits.</summary>
[Trait("server", "Quoll")]
public sealed class PortKeyTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly int _forAdmins = LoopbackPorts.Free();
    private readonly int _forMetrics = LoopbackPorts.Free();
    private readonly int _forTls = LoopbackPorts.Free();

    public void Dispose() => _authority.Dispose();

    [Fact]
    [Keys("clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress", "admin.serverPort", "admin.serverAddress")]
    [Keys("metricsProvider.httpPort", "metricsProvider.httpHost", "quorumListenOnAllIPs", "clientPortListenBacklog")]
    public async Task Each_port_is_open_at_its_own_address()
    {
        await using var ensemble = await StartAloneAsync(
        [
            "clientPortListenBacklog=77", $"secureClientPort={_forTls}", "secureClientPortAddress=127.0.0.2", .. Stores("ssl."),
            "admin.enableServer=true", $"admin.serverPort={_forAdmins}", "admin.serverAddress=127.0.0.3",
            Prometheus, $"metricsProvider.httpPort={_forMetrics}", "metricsProvider.httpHost=127.0.0.4", "quorumListenOnAllIPs=true",
        ]);
        var server = ensemble.Servers[0];

        Assert.Matches($@" 77 +127\.0\.0\.1:{server.Port} ", await ListenerAsync(server.Port));
        Assert.Matches(@" 127\.0\.0\.2:", await ListenerAsync(_forTls));
        Assert.Matches(@" 127\.0\.0\.3:", await ListenerAsync(_forAdmins));
        Assert.Matches(@" 127\.0\.0\.4:", await ListenerAsync(_forMetrics));
        foreach (var port in (int[])[ensemble.QuorumPort(server).Port, ensemble.ElectionPort(server).Port])
            Assert.Matches($@" (\*|0\.0\.0\.0):{port} ", await ListenerAsync(port));
    }

    /// <summary>The port for metrics is opened last.</summary>
    [Fact]
    [Keys("admin.enableServer", "metricsProvider.className", "metricsProvider.counterSuffix")]
    public async Task A_server_without_an_admin_server_has_metrics_whose_counters_can_have_a_suffix()
    {
        await using var server = await StartAsync(
            "admin.enableServer=false", $"admin.serverPort={_forAdmins}",
            Prometheus, $"metricsProvider.httpPort={_forMetrics}", "metricsProvider.counterSuffix=true");
        using var prometheus = new WebCaller(_forMetrics);

        var lines = (await prometheus.AskAsync("/metrics")).Text.Split('\n');

        Assert.Contains(lines, line => line.EndsWith("_total counter", StringComparison.Ordinal));
        Assert.All(lines.Where(line => line.EndsWith(" counter", StringComparison.Ordinal)), line => Assert.Matches("_total ", line));
        Assert.Empty(await SocketsAsync($"-l sport = :{_forAdmins}"));
    }

    [Fact]
    [Keys("admin.commandURL", "admin.console", "admin.hosts", "admin.idleTimeout")]
    public async Task The_admin_server_has_the_paths_names_and_patience_that_it_is_given()
    {
        await using var server = await StartAsync(
            "admin.enableServer=true", $"admin.serverPort={_forAdmins}", "admin.commandURL=/ask", "admin.console=off",
            "admin.hosts=one.example,two.example");
        (string Path, string Host, HttpStatusCode Status)[] all =
        [
            ("/ask/ruok", "two.example", HttpStatusCode.OK), ("/ask/ruok", "three.example", HttpStatusCode.MisdirectedRequest),
            ("/commands/ruok", "localhost", HttpStatusCode.NotFound), ("/api/v1/", "localhost", HttpStatusCode.NotFound),
        ];
        using var http = new HttpClient();
        foreach (var (path, host, status) in all)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_forAdmins}{path}");
            request.Headers.Host = host;
            using var response = await http.SendAsync(request, TestContext.Current.CancellationToken);
            Assert.Equal((path, host, status), (path, host, response.StatusCode));
        }

        // With the default, the server would wait for 30 seconds.
        await RestartAsync(server, "admin.enableServer=true", $"admin.serverPort={_forAdmins}", "admin.idleTimeout=1");
        await UntilClosedAsync(_forAdmins, []).WaitAsync(TimeSpan.FromSeconds(29), TestContext.Current.CancellationToken);
    }

    /// <summary>Each time is longer than its default, so a busy machine cannot fail the test.</summary>
    [Fact]
    [Keys("nio.sessionlessCnxnTimeout", "ssl.handshakeDetectionTimeoutMillis", "ssl.quorum.handshakeDetectionTimeoutMillis")]
    [Keys("cnxTimeout", "initLimit")]
    public async Task Each_port_waits_for_a_silent_caller_as_long_as_its_key_says()
    {
        await using var ensemble = await StartAloneAsync(
        [
            $"secureClientPort={_forTls}", .. Stores("ssl."), "portUnification=true", .. Stores("ssl.quorum."),
            "nio.sessionlessCnxnTimeout=11000", "ssl.handshakeDetectionTimeoutMillis=6000",
            "ssl.quorum.handshakeDetectionTimeoutMillis=7000", "cnxTimeout=8000", "tickTime=100", "initLimit=100", "syncLimit=80",
        ]);
        var server = ensemble.Servers[0];
        byte[] tls = [0x16, 3, 1, 1, 0, 1, 0, 0], plain = [0];

        await Task.WhenAll(
            AssertLastsAsync(11_000, () => UntilClosedAsync(server.Port, [])),
            AssertLastsAsync(6000, () => UntilClosedAsync(_forTls, tls)),
            AssertLastsAsync(7000, () => UntilClosedAsync(ensemble.ElectionPort(server).Port, tls)),
            AssertLastsAsync(8000, () => UntilClosedAsync(ensemble.ElectionPort(server).Port, plain)),
            AssertLastsAsync(10_000, () => UntilClosedAsync(ensemble.QuorumPort(server).Port, plain)));
    }

    [Fact]
    [Keys("4lw.commands.whitelist", "clientTcpKeepAlive", "nio.numSelectorThreads")]
    public async Task The_port_for_clients_has_the_words_the_keep_alive_and_the_threads_that_it_is_given()
    {
        var threads = Environment.ProcessorCount + 2;
        await using var server = await StartAsync(
            "4lw.commands.whitelist=ruok", "clientTcpKeepAlive=true", $"nio.numSelectorThreads={threads}");
        using var client = await RawClient.OpenAsync(server.Port);

        await UntilKeptAliveAsync($"sport = :{server.Port}");
        await server.UntilAsync($"{threads} threads wait for sockets", () => server.Threads(".NET Sockets") == threads);
        Assert.Equal("imok", await server.AskAsync("ruok"));
        Assert.Contains("not in the whitelist", await server.AskAsync("envi"), StringComparison.Ordinal);
    }

    private static async Task<string> ListenerAsync(int port) => Assert.Single(await SocketsAsync($"-l sport = :{port}"));

    private static async Task UntilClosedAsync(int port, byte[] said)
    {
        using var caller = await RawClient.DialAsync(port);
        await caller.SendInVainAsync(said);
        await caller.ReadToEndAsync();
    }

    private string[] Stores(string prefix) =>
        [$"{prefix}keyStore.location={_authority.Issue("CN=server", ["127.0.0.1"])}", $"{prefix}trustStore.location={_authority.Trust}"];
}
