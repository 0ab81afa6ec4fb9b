using System.Security.Cryptography;
using Quoll.Client;
using Quoll.Interop.Config;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Compare;

/// <summary>Lines and Java flags that installations of Apache's server have.</summary>
public sealed class SettingSourceTests
{
    private const string EmptyKeys = """
        DigestAuthenticationProvider.superDigest X509AuthenticationProvider.superUser superUser superUser.1
        authProvider.1 quorum.auth.kerberos.servicePrincipal allowSaslFailedClients enforceQuota audit.enable fips-mode
        kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal kerberos.canonicalizeHostNames oraclePath
        admin.enableServer admin.serverAddress admin.portUnification admin.snapshot.enabled admin.restore.enabled
        client.portUnification snapshot.trust.empty clientPortAddress secureClientPortAddress metricsProvider.httpHost
        metricsProvider.httpPort metricsProvider.httpsPort ssl.clientAuth ssl.clientHostnameVerification ssl.crl
        ssl.ocsp ssl.quorum.clientAuth ssl.quorum.protocol ssl.quorum.enabledProtocols ssl.quorum.authProvider
        ssl.quorum.handshakeDetectionTimeoutMillis ssl.quorum.context.supplier.class snapCount skipACL
        DigestAuthenticationProvider.enabled
        """;

    [Theory, EachServer]
    public async Task Empty_values_mean_the_same_to_both_servers(ServerKind kind)
    {
        using var authority = new TestAuthority();
        var (secure, admin) = (LoopbackPorts.Free(), LoopbackPorts.Free());
        var certificate = authority.Issue("CN=zk", ["127.0.0.1"]);
        await using var server = await ServerProcess.StartAsync(kind,
        [
            .. EmptyKeys.Split([' ', '\n']).Select(key => $"{key}="), $"admin.serverPort={admin}",
            $"secureClientPort={secure}", "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            $"ssl.keyStore.location={certificate}", $"ssl.trustStore.location={authority.Trust}",
        ]);
        await server.UntilPortsAreOpenAsync(secure, admin);
        using var client = await RawClient.OpenAsync(server.Port);

        foreach (var port in (int[])[server.Port, secure, admin])
            Assert.Matches(@"127\.0\.0\.1", CommandRun.Of("ss", ["-Htln", $"sport = :{port}"]).Output);
        Assert.Equal(ErrorCode.AuthFailed, await Observations.LogInAsync(client, "a:b"));
        await using var known = await ConnectAsync(certificate, seconds: 60);
        await Assert.ThrowsAnyAsync<ZooKeeperException>(() => ConnectAsync(null, seconds: 1));

        async Task<ZooKeeperClient> ConnectAsync(string? own, int seconds) => await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions
            {
                ConnectionString = $"127.0.0.1:{secure}",
                Tls = authority.Trusted(own),
                RequestTimeout = TimeSpan.FromSeconds(seconds),
            });
    }

    [Theory, EachServer]
    public async Task Only_Quoll_applies_a_misplaced_flag_and_both_prefer_the_flag_for_the_buffer(ServerKind kind)
    {
        await using var server = ServerProcess.Create(kind, environment: new Dictionary<string, string>
        {
            ["JDK_JAVA_OPTIONS"] = "-Djute.maxbuffer=100000 -Dzookeeper.maxSessionTimeout=77777",
            ["OWN_OPTS"] = "-Dzookeeper.sessionRequireClientSASLAuth=true",
        });
        server.Configure(
            [Timeouts.Tick, "jute.maxbuffer=4096", "preAllocSize=64M", "ssl.client.enable=true", "logLevel=INFO"]);
        await server.StartAsync();
        using var client = await RawClient.OpenAsync(server.Port);

        Assert.Equal(ErrorCode.NoNode, (await client.GetAsync("/" + new string('a', 50_000))).Error);
        var settings = (await server.AskAsync("conf")).Split('\n');
        Assert.Equal(kind == ServerKind.Quoll, settings.Contains("maxSessionTimeout=77777"));
        if (kind == ServerKind.Quoll)
            await server.UntilSaidAsync("the server does not take this setting from OWN_OPTS");
    }

    [Theory, EachServer]
    public async Task Digest_ACLs_can_use_SHA3(ServerKind kind)
    {
        foreach (var name in (string[])["SHA3-256", "SHA3-384", "SHA3-512"])
        {
            var hash = Convert.ToBase64String(CryptographicOperations.HashData(new HashAlgorithmName(name), "a:b"u8));
            var setting = $"DigestAuthenticationProvider.digestAlg={name}";
            await using var server = await ServerProcess.StartAsync(kind, setting);
            using var client = await RawClient.OpenAsync(server.Port);
            await client.CallAsync(Ask.Create("/own", acl: new AclLine(31, "digest", $"a:{hash}")));

            Assert.Equal(ErrorCode.NoAuth, (await client.GetAsync("/own")).Error);
            await Observations.LogInAsync(client, "a:b");
            Assert.Equal(ErrorCode.Ok, (await client.GetAsync("/own")).Error);
        }
    }
}
