using System.Text.Json;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>HTTPS for the admin server and for metrics.</summary>
public sealed class HttpsTests : IDisposable
{
    private const string Prometheus = "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    private static readonly string[] Here = ["localhost", "127.0.0.1"];
    private readonly TestAuthority _authority = new();
    private readonly int _port = LoopbackPorts.Free();
    private readonly string _serverKey;

    public HttpsTests() => _serverKey = _authority.Issue("CN=server", Here);

    public void Dispose() => _authority.Dispose();

    // Apache 3.8.0 does not have admin.needClientAuth.
    public static TheoryData<ServerKind, string, bool, bool> Demands => new()
    {
        { ServerKind.Apache, "admin.forceHttps=True", false, true },
        { ServerKind.Quoll, "admin.forceHttps=True", false, true },
        { ServerKind.Apache, "admin.portUnification=true", true, true },
        { ServerKind.Quoll, "admin.portUnification=true", true, true },
        { ServerKind.Quoll, "admin.forceHttps=true admin.needClientAuth=true", false, false },
        { ServerKind.Quoll, "admin.needClientAuth=true admin.portUnification=true", false, false },
    };

    [Theory, MemberData(nameof(Demands))]
    [Keys("admin.forceHttps", "admin.portUnification", "admin.needClientAuth")]
    public async Task The_admin_server_answers_those_whom_its_keys_allow(ServerKind kind, string keys, bool inPlain, bool toAnyone)
    {
        await using var server = await ServerProcess.StartAsync(kind, [.. Admin(), .. keys.Split(' ')]);

        Assert.Equal((inPlain, toAnyone, true), await WhoIsAnsweredAsync("/commands/ruok"));
    }

    [Theory, Trait("server", "Quoll")]
    [InlineData("", false, false)]
    [InlineData("metricsProvider.ssl.need.client.auth=false", false, true)]
    [InlineData("metricsProvider.ssl.need.client.auth=false metricsProvider.httpPort=PORT", true, true)]
    [Keys("metricsProvider.ssl.keyStore.location", "metricsProvider.ssl.trustStore.location")]
    [Keys("metricsProvider.httpsPort", "metricsProvider.ssl.need.client.auth")]
    public async Task The_port_for_metrics_answers_those_whom_its_keys_allow(string keys, bool inPlain, bool toAnyone)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll,
        [
            Prometheus, "metricsProvider.httpHost=127.0.0.1", $"metricsProvider.httpsPort={_port}", .. Stores("metricsProvider.ssl."),
            .. keys.Replace("PORT", $"{_port}", StringComparison.Ordinal).Split(' '),
        ]);

        Assert.Equal((inPlain, toAnyone, true), await WhoIsAnsweredAsync("/metrics"));
        Assert.DoesNotContain(":7000", server.Output, StringComparison.Ordinal);
    }

    [Fact, Trait("server", "Quoll")]
    [Keys("X509AuthenticationProvider.superUser")]
    public async Task A_certificate_is_a_user_only_if_the_port_for_clients_accepts_it()
    {
        using var ofClients = new TestAuthority("Clients");
        using var both = new TempDirectory();
        await File.WriteAllLinesAsync(both.File("ca.pem"), [File.ReadAllText(_authority.Trust), File.ReadAllText(ofClients.Trust)]);
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll,
        [
            "admin.enableServer=true", $"admin.serverPort={_port}", "admin.needClientAuth=true", "admin.console=write",
            $"ssl.quorum.keyStore.location={_serverKey}", $"ssl.quorum.trustStore.location={both.File("ca.pem")}",
            $"secureClientPort={LoopbackPorts.Free()}", $"ssl.keyStore.location={_serverKey}", $"ssl.trustStore.location={ofClients.Trust}",
            "X509AuthenticationProvider.superUser=CN=admin",
        ]);
        using var admin = new WebCaller(_port, _authority.Trust, ofClients.Issue("CN=admin", []));
        using var namesake = new WebCaller(_port, _authority.Trust, _authority.Issue("CN=admin", []));

        Assert.Equal((200, 401), (await admin.StatusAsync("/commands/snap", "x509"), await namesake.StatusAsync("/commands/snap", "x509")));
        Assert.Equal(403, (await namesake.AskAsync("/api/v1/znodes/new", null, "POST", "{}")).Status);
        var signedIn = JsonElement.Parse((await admin.AskAsync("/api/v1/sign-in", null, "POST", "{}")).Text);
        var token = $"token {signedIn.GetProperty("token")}";
        Assert.Equal("CN=admin", signedIn.GetProperty("user").GetString());
        Assert.Equal(200, (await admin.AskAsync("/api/v1/writing", token, "POST", """{"on":true}""")).Status);
        Assert.Equal(200, (await admin.AskAsync("/api/v1/znodes/new", token, "POST", "{}")).Status);
        Assert.Equal(403, (await namesake.AskAsync("/api/v1/znodes/other", token, "POST", "{}")).Status);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_certificate_that_the_port_for_clients_knows_to_be_revoked_is_no_user()
    {
        using var ofClients = await OpenSslAuthority.StartAsync();
        var (good, stolen) = (await ofClients.IssueAsync("good", ofClients.List), await ofClients.IssueAsync("stolen", ofClients.List));
        await ofClients.RevokeAsync("stolen");
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll,
        [
            "admin.enableServer=true", $"admin.serverPort={_port}", "admin.needClientAuth=true", "ssl.crl=true",
            $"ssl.quorum.keyStore.location={_serverKey}", $"ssl.quorum.trustStore.location={ofClients.Trust}",
            $"secureClientPort={LoopbackPorts.Free()}", $"ssl.keyStore.location={_serverKey}", $"ssl.trustStore.location={ofClients.Trust}",
        ]);
        using var user = new WebCaller(_port, _authority.Trust, good);
        using var thief = new WebCaller(_port, _authority.Trust, stolen);

        Assert.Equal((200, 401), (await user.StatusAsync("/api/v1/znodes/", "x509"), await thief.StatusAsync("/api/v1/znodes/", "x509")));
    }

    [Fact, Trait("server", "Quoll")]
    public async Task The_admin_server_takes_a_new_certificate_while_it_runs()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, [.. Admin(), "admin.forceHttps=true"]);

        _authority.Issue(_serverKey, "CN=renewed", Here);

        await server.UntilSaidAsync("new connections use the new certificates");
        await using var stream = await TlsSocket.ConnectAsync(_port, null);
        Assert.Equal("CN=renewed", stream.RemoteCertificate!.Subject);
    }

    private string[] Admin() =>
        ["admin.enableServer=true", "admin.serverAddress=127.0.0.1", $"admin.serverPort={_port}", .. Stores("ssl.quorum.")];

    private string[] Stores(string prefix) =>
        [$"{prefix}keyStore.location={_serverKey}", $"{prefix}trustStore.location={_authority.Trust}"];

    private async Task<(bool InPlain, bool Anyone, bool Alice)> WhoIsAnsweredAsync(string path)
    {
        using var plain = new WebCaller(_port);
        using var anyone = new WebCaller(_port, _authority.Trust);
        using var alice = new WebCaller(_port, _authority.Trust, _authority.Issue("CN=alice", []));
        return (await plain.StatusAsync(path) == 200, await anyone.StatusAsync(path) == 200, await alice.StatusAsync(path) == 200);
    }
}
