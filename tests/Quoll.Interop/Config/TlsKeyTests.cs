using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Quoll.Interop.Admin;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Config;

/// <summary>The keys of TLS, at the ports for clients, for other servers and for metrics.</summary>
[Trait("server", "Quoll")]
public sealed class TlsKeyTests : IDisposable
{
    private static readonly string[] Prefixes = ["ssl.", "ssl.quorum.", "metricsProvider.ssl."];
    private readonly TestAuthority _authority = new();
    private readonly TempDirectory _files = new();
    private readonly int _forClients = LoopbackPorts.Free();
    private readonly int _forMetrics = LoopbackPorts.Free();
    private readonly string _key;
    private SslStream? _greeter;

    public TlsKeyTests() => _key = _authority.Issue("CN=server", ["localhost", "127.0.0.1"]);

    public void Dispose()
    {
        _greeter?.Dispose();
        _authority.Dispose();
        _files.Dispose();
    }

    [Theory]
    [Keys("ssl.keyStore.password", "ssl.quorum.keyStore.password", "metricsProvider.ssl.keyStore.password")]
    [Keys("ssl.trustStore.password", "ssl.quorum.trustStore.password", "metricsProvider.ssl.trustStore.password")]
    [Keys("ssl.keyStore.passwordPath", "ssl.quorum.keyStore.passwordPath", "metricsProvider.ssl.keyStore.passwordPath")]
    [Keys("ssl.trustStore.passwordPath", "ssl.quorum.trustStore.passwordPath", "metricsProvider.ssl.trustStore.passwordPath")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_store_is_opened_with_its_own_password(bool isInFile)
    {
        using var trusted = X509CertificateLoader.LoadCertificateFromFile(_authority.Trust);
        var settings = new List<string>();
        foreach (var prefix in Prefixes)
        {
            var pem = _authority.Issue($"CN={prefix}", ["localhost", "127.0.0.1"]);
            using var own = X509Certificate2.CreateFromPemFile(pem, pem);
            settings.AddRange([.. Protect($"{prefix}keyStore", own, isInFile), .. Protect($"{prefix}trustStore", trusted, isInFile)]);
        }

        await using var ensemble = await StartWithTlsAsync([.. settings]);

        Assert.Equal(Prefixes.Select(prefix => $"CN={prefix}"), await AtEachPortAsync(ensemble, tls => tls.RemoteCertificate!.Subject));
        Assert.True(await ServesClientAsync(_key));
        Assert.True(await ServesMetricsAsync(_key));
        await GreetAsync(ensemble, _key, server: 1);
        await ensemble.Servers[0].UntilSaidAsync("duplicate server id: it claims this server's id, 1");
    }

    [Theory]
    [Keys("ssl.protocol", "ssl.quorum.protocol")]
    [Keys("ssl.enabledProtocols", "ssl.quorum.enabledProtocols", "metricsProvider.ssl.enabledProtocols")]
    [InlineData("ssl.protocol ssl.quorum.enabledProtocols", "Tls12 Tls12 Tls13")]
    [InlineData("ssl.enabledProtocols metricsProvider.ssl.enabledProtocols", "Tls12 Tls13 Tls12")]
    [InlineData("ssl.quorum.protocol", "Tls13 Tls12 Tls13")]
    public async Task Each_port_has_its_own_highest_version(string keys, string versions)
    {
        await using var ensemble = await StartWithTlsAsync([.. keys.Split(' ').Select(key => $"{key}=TLSv1.2")]);

        Assert.Equal(versions.Split(' '), await AtEachPortAsync(ensemble, tls => $"{tls.SslProtocol}"));
    }

    /// <summary>Both sides would prefer TLS_AES_256_GCM_SHA384.</summary>
    [Fact]
    [Keys("ssl.ciphersuites", "ssl.quorum.ciphersuites", "metricsProvider.ssl.ciphersuites")]
    public async Task Each_port_has_its_own_cipher_suites()
    {
        string[] suites = ["TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"];
        await using var ensemble = await StartWithTlsAsync([.. Prefixes.Zip(suites, (prefix, suite) => $"{prefix}ciphersuites={suite}")]);

        Assert.Equal(suites, await AtEachPortAsync(ensemble, tls => $"{tls.NegotiatedCipherSuite}"));
    }

    [Theory]
    [Keys("ssl.clientHostnameVerification")]
    [InlineData("", false)]
    [InlineData("ssl.hostnameVerification=false", false)]
    [InlineData("ssl.clientHostnameVerification=false", true)]
    public async Task A_clients_certificate_must_name_its_address_if_that_is_configured(string setting, bool isServed)
    {
        await using var ensemble = await StartWithTlsAsync("ssl.clientHostnameVerification=true", setting);

        Assert.True(await ServesClientAsync(_key));
        Assert.Equal(isServed, await ServesClientAsync(_authority.Issue("CN=other", ["other.example"])));
    }

    [Theory]
    [Keys("ssl.quorum.clientAuth", "ssl.quorum.hostnameVerification", "ssl.quorum.clientHostnameVerification")]
    [InlineData("", true, "it claims to be server 99, which is not in the ensemble configuration")]
    [InlineData("ssl.quorum.clientAuth=none", false, "server 99 has connected to the election port")]
    [InlineData("ssl.quorum.hostnameVerification=false", true, "server 99 has connected to the election port")]
    [InlineData("ssl.quorum.clientHostnameVerification=false", true, "server 99 has connected to the election port")]
    public async Task A_server_without_a_line_gets_in_only_if_a_check_is_off(string setting, bool hasCertificate, string outcome)
    {
        await using var ensemble = await StartWithTlsAsync(setting);

        await GreetAsync(ensemble, hasCertificate ? _key : null, server: 99);

        await ensemble.Servers[0].UntilSaidAsync(outcome);
    }

    [Theory]
    [Keys("metricsProvider.ssl.want.client.auth")]
    [InlineData("", false)]
    [InlineData("metricsProvider.ssl.want.client.auth=false", true)]
    public async Task The_port_for_metrics_refuses_a_wrong_certificate_only_if_it_asks_for_one(string setting, bool isServed)
    {
        using var strangers = new TestAuthority("Other CA");
        await using var ensemble = await StartWithTlsAsync("metricsProvider.ssl.need.client.auth=false", setting);

        Assert.True(await ServesMetricsAsync(key: null));
        Assert.Equal(isServed, await ServesMetricsAsync(strangers.Issue("CN=stranger", [])));
    }

    private Task<EnsembleRun> StartWithTlsAsync(params string[] settings) => StartAloneAsync(
    [
        $"secureClientPort={_forClients}", "sslQuorum=true", Prometheus, $"metricsProvider.httpsPort={_forMetrics}",
        .. Prefixes.Select(prefix => $"{prefix}keyStore.location={_key}"),
        .. Prefixes.Select(prefix => $"{prefix}trustStore.location={_authority.Trust}"), .. settings,
    ]);

    /// <summary>Writes a PKCS12 file whose password is the name of the store, and returns its settings.</summary>
    private string[] Protect(string store, X509Certificate2 content, bool isInFile)
    {
        var (file, password) = (_files.File($"{store}.p12"), _files.File($"{store}.password"));
        File.WriteAllBytes(file, content.ExportPkcs12(Pkcs12ExportPbeParameters.Pbes2Aes256Sha256, store));
        File.WriteAllLines(password, [store]);
        return [$"{store}.location={file}", isInFile ? $"{store}.passwordPath={password}" : $"{store}.password={store}"];
    }

    /// <summary>Looks at a connection to each port, in the order of <see cref="Prefixes"/>.</summary>
    private async Task<List<string>> AtEachPortAsync(EnsembleRun ensemble, Func<SslStream, string> look)
    {
        var seen = new List<string>();
        foreach (var port in (int[])[_forClients, ensemble.ElectionPort(ensemble.Servers[0]).Port, _forMetrics])
        {
            await using var stream = await TlsSocket.ConnectAsync(port, _key);
            seen.Add(look(stream));
        }

        return seen;
    }

    private async Task<bool> ServesClientAsync(string key)
    {
        try
        {
            await using var stream = await TlsSocket.ConnectAsync(_forClients, key);
            await stream.WriteAsync("ruok"u8.ToArray(), TestContext.Current.CancellationToken);
            using var reader = new StreamReader(stream);
            return await reader.ReadToEndAsync(TestContext.Current.CancellationToken) == "imok";
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private async Task<bool> ServesMetricsAsync(string? key)
    {
        using var caller = new WebCaller(_forMetrics, _authority.Trust, key);
        return await caller.StatusAsync("/metrics") == 200;
    }

    // The connection stays open until the test ends: if it were closed with unread bytes, the server might not get the greeting.
    private async Task GreetAsync(EnsembleRun ensemble, string? key, long server)
    {
        _greeter = await TlsSocket.ConnectAsync(ensemble.ElectionPort(ensemble.Servers[0]), key);
        await _greeter.WriteAsync(PeerWords.Greeting(server, $"127.0.0.1:{LoopbackPorts.Free()}"), TestContext.Current.CancellationToken);
    }
}
