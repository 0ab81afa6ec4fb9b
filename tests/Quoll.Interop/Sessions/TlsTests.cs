using System.Net.Security;
using Quoll.Client;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Sessions;

/// <summary>Quoll's client and Apache's server, with TLS between them.</summary>
[Trait("server", "Apache")]
public sealed class TlsTests : IAsyncLifetime
{
    private const string Host = "localhost";
    private readonly int _port = LoopbackPorts.Free();
    private readonly TestAuthority _authority = new("ours");
    private readonly TestAuthority _stranger = new("stranger");
    private readonly string _certificate;
    private ServerProcess? _server;

    public TlsTests() => _certificate = _authority.Issue("CN=shop", []);

    public async ValueTask InitializeAsync() => _server = await ServerProcess.StartAsync(
        ServerKind.Apache,
        "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
        "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
        $"secureClientPort={_port}",
        "secureClientPortAddress=127.0.0.1",
        $"ssl.keyStore.location={_authority.Issue("CN=server", [Host])}",
        $"ssl.trustStore.location={_authority.Trust}",
        "ssl.clientAuth=need");

    public async ValueTask DisposeAsync()
    {
        await _server!.DisposeAsync();
        _authority.Dispose();
        _stranger.Dispose();
    }

    [Fact]
    public async Task A_session_requires_certificates_that_both_sides_trust_and_a_refusal_has_a_reason()
    {
        await ServedAsync();
        var foreign = _stranger.Issue("CN=shop", []);
        await Task.WhenAll(
            RefusedAsync(Host, _stranger.Trusted(_certificate), "PartialChain", "UntrustedRoot"),
            RefusedAsync("127.0.0.1", _authority.Trusted(_certificate), "RemoteCertificateNameMismatch"),
            RefusedAsync(Host, _authority.Trusted(null)),
            RefusedAsync(Host, _authority.Trusted(foreign)));
    }

    private async Task ServedAsync()
    {
        await using var client = await ZooKeeperClient.ConnectAsync(Options(Host, _authority.Trusted(_certificate)));
        await client.CreateAsync("/secret", new byte[100_000], new CreateOptions { Acl = AclEntry.Creator });
        Assert.Equal(100_000, (await client.GetAsync("/secret")).Data.Length);
        Assert.Contains(await client.WhoAmIAsync(), identity => identity is { Scheme: "x509", User: "CN=shop" });
        Assert.Contains((await client.GetAclAsync("/secret")).Entries, entry => entry is { Scheme: "x509", Id: "CN=shop" });
    }

    private async Task RefusedAsync(string host, Func<SslClientAuthenticationOptions> tls, params string[] reasons)
    {
        var refusal = await Assert.ThrowsAsync<ConnectionLossException>(
            async () => await ZooKeeperClient.ConnectAsync(Options(host, tls)));
        Assert.Equal(RequestOutcome.NotSent, refusal.Outcome);
        if (reasons.Length > 0)
            Assert.Contains(reasons, reason => refusal.Message.Contains(reason, StringComparison.Ordinal));
    }

    private ZooKeeperClientOptions Options(string host, Func<SslClientAuthenticationOptions> tls) => new()
    {
        ConnectionString = $"{host}:{_port}",
        Tls = tls,
    };
}
