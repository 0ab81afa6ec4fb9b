using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quoll.Protocol.Platform;
using Quoll.Server.Tls;

namespace Quoll.Tests.Server.Tls;

/// <summary>The server takes no certificates and settings with which nobody could connect.</summary>
public sealed class CertificatesTests : SecurityScratch
{
    private const string Quorum = "sslQuorum=true";
    private const string Untrusted = "its certificate was not issued by a trusted CA";
    private const string Suite12 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";

    private static X509KeyUsageExtension NoSignatures => new(X509KeyUsageFlags.KeyEncipherment, critical: false);

    [Theory]
    [InlineData("ssl.enabledProtocols=TLSv1.2,TLSv1.3", Suite12)]
    [InlineData("ssl.enabledProtocols=TLSv1.2,TLSv1.3", "TLS_AES_256_GCM_SHA384")]
    [InlineData("ssl.protocol=TLSv1.3", Suite12 + ",TLS_EMPTY_RENEGOTIATION_INFO_SCSV")]
    [InlineData("", Suite12)]
    [InlineData("", "TLS_AES_256_GCM_SHA384")]
    public async Task Suites_of_one_version_are_served_by_that_version(string versions, string suites)
    {
        RequireChoiceOfSuites();
        Start(versions, $"ssl.ciphersuites={suites}");

        Assert.Null(await RefusalOfAsync(Maker.Issue(Authority, "alice")));
    }

    [Theory]
    [InlineData("ssl.enabledProtocols=TLSv1.3", Suite12, "ssl.ciphersuites has no suite for the versions of TLS")]
    [InlineData("", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "(EC key of 256 bits) and the suites in ssl.ciphersuites: no shared cipher")]
    [InlineData("", "TLS_KRB5_WITH_RC4_128_MD5", "and the suites in ssl.ciphersuites")]
    public void Suites_that_allow_no_handshake_are_refused_at_the_start(string versions, string suites, string reason)
    {
        RequireChoiceOfSuites();
        var error = Assert.Throws<KeyStoreException>(() => Start(versions, $"ssl.ciphersuites={suites}"));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_may_leave_out_only_the_intermediate_CAs_that_the_server_has()
    {
        var (own, other) = (Maker.Authority("own", issuer: Authority), Maker.Authority("other", issuer: Authority));
        var stored = Maker.Authority("stored", issuer: Authority);
        WriteKey(Maker.Issue(own, "a"), own);
        WriteTrust(Authority, stored);
        Start();

        Assert.Null(await RefusalOfAsync(Maker.Issue(own, "alice")));
        Assert.Null(await RefusalOfAsync(Maker.Issue(own, "bob")));
        Assert.Null(await RefusalOfAsync(Maker.Issue(stored, "carol")));
        Assert.Null(await RefusalOfAsync(Maker.Issue(other, "dave"), other));
        Assert.Equal(Untrusted, await RefusalOfAsync(Maker.Issue(other, "erin")));
    }

    [Fact]
    public async Task The_chain_of_the_server_is_not_trusted_for_clients()
    {
        var root = Maker.Authority("root of servers");
        var own = Maker.Authority("own", issuer: root);
        WriteKey(Maker.Issue(own, "a"), own, root);
        Start();

        Assert.Equal(Untrusted, await RefusalOfAsync(Maker.Issue(own, "alice")));
    }

    [Fact]
    public void A_key_that_the_system_refuses_is_refused_at_the_start_and_as_a_renewal()
    {
        Start();
        using var key = RSA.Create(512);
        using var certificate = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(Clock.GetUtcNow().AddDays(-1), Clock.GetUtcNow().AddDays(100));

        Write("server.pem", key.ExportPkcs8PrivateKeyPem() + certificate.ExportCertificatePem());

        const string Reason = "cannot complete a handshake with this certificate (RSA key of 512 bits)";
        AssertKept(Reason);
        Assert.Contains(Reason, Assert.Throws<KeyStoreException>(() => Start()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_whose_certificate_is_only_for_servers_starts_only_if_nobody_asks_for_it()
    {
        WriteKey(Maker.Issue(Authority, "a", use: CertificateFacts.ServerUse));

        Assert.EndsWith("without clientAuth", Assert.Throws<KeyStoreException>(() => Start(Quorum)).Message, StringComparison.Ordinal);
        Start(Quorum, "ssl.quorum.clientAuth=none");
    }

    [Fact]
    public void A_member_keeps_its_certificate_if_the_others_would_refuse_the_new_one()
    {
        Start(Quorum);

        WriteKey(Maker.Issue(Authority, "b"));
        AssertKept("its certificate is for b, not for a");
        WriteKey(Maker.Issue(Maker.Authority("other"), "a"));
        AssertKept("its certificate was not issued by a trusted CA");
        WriteKey(Maker.Issue(Maker.Authority("department", issuer: Authority), "a"));
        AssertKept("its certificate was not issued by a trusted CA");
        WriteKey(Maker.Issue(Authority, "a", use: CertificateFacts.ClientUse));
        AssertKept("its certificate lacks the extended key usage serverAuth");
        WriteKey(Maker.Issue(Authority, "a", use: CertificateFacts.ServerUse));
        AssertKept("without clientAuth");
        WriteKey(Maker.Issue(Authority, "a", extension: NoSignatures));
        AssertKept("lacks the key usage digitalSignature");

        WriteKey(Maker.Issue(Authority, "a"));
        AssertTaken();
        WriteTrust(Maker.Authority("other"));
        AssertKept("its certificate was not issued by a trusted CA");
    }

    [Fact]
    public void A_member_can_move_to_another_authority_and_to_another_host()
    {
        Start(Quorum);
        var next = Maker.Authority("next");

        WriteTrust(Authority, next);
        AssertTaken();
        WriteKey(Maker.Issue(next, "a"));
        AssertTaken();
        WriteTrust(next);
        AssertTaken();
        Security.Stores.HostNames = ["c"];
        WriteKey(Maker.Issue(next, "c"));
        AssertTaken();
    }

    [Fact]
    public void A_fault_that_the_certificate_in_use_has_too_does_not_stop_a_renewal()
    {
        var own = Maker.Authority("own");
        WriteKey(Maker.Issue(own, "elsewhere"));
        Start(Quorum);

        WriteKey(Maker.Issue(own, "elsewhere"));

        AssertTaken();
    }

    [Fact]
    public void A_server_keeps_its_certificate_if_clients_would_refuse_the_new_one()
    {
        var department = Maker.Authority("department", issuer: Authority);
        WriteKey(Maker.Issue(department, "a"), department);
        Start();

        WriteKey(Maker.Issue(department, "a"));
        AssertKept("its key store no longer has the certificate of the issuing CA, CN=department");
        WriteKey(Maker.Issue(department, "a", use: CertificateFacts.ClientUse), department);
        AssertKept("its certificate lacks the extended key usage serverAuth");
        WriteKey(Maker.Issue(department, "a", extension: NoSignatures), department);
        AssertKept("lacks the key usage digitalSignature");
        var expired = Maker.Authority("expired", days: -1, issuer: Authority);
        WriteKey(Maker.Issue(expired, "a"), expired);
        AssertKept("the certificate of its CA expired");
    }

    [Fact]
    public void Another_name_or_authority_for_clients_is_taken_with_a_warning()
    {
        Start();

        WriteKey(Maker.Issue(Maker.Authority("public"), "b"));

        AssertTaken();
        Assert.Contains("the new certificate is for b, and no longer for a", Logged, StringComparison.Ordinal);
        Assert.Contains(
            "has a different CA. Make sure that connecting clients and servers trust this CA: CN=public",
            Logged, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_authority_of_the_servers_own_certificate_can_be_closed_to_clients()
    {
        Start();

        WriteTrust(Maker.Authority("clients"));

        AssertTaken();
        Assert.NotNull(await RefusalOfAsync(Maker.Issue(Authority, "alice")));
    }

    [Fact]
    public async Task A_client_whose_key_may_not_sign_is_refused()
    {
        Start();

        Assert.Equal(
            "its certificate lacks the key usage digitalSignature",
            await RefusalOfAsync(Maker.Issue(Authority, "alice", extension: NoSignatures)));
    }

    [Theory]
    [InlineData("", "ssl.")]
    [InlineData(Quorum, "ssl.quorum.")]
    public void A_reload_applies_a_certificate_that_was_written_just_now(string setting, string prefix)
    {
        Start(setting);
        var renewed = Maker.Issue(Authority, "a");
        WriteKey(renewed);
        File.SetLastWriteTimeUtc(PathOf("server.pem"), Clock.GetUtcNow().UtcDateTime);

        Assert.Equal([$"certificates: new connections use the new files of {prefix}*"], Started.Reload());

        Assert.Equal(renewed.Thumbprint, Security.Stores.Current.Certificate!.TargetCertificate.Thumbprint);
        Assert.Empty(Started.Reload());
    }

    [Theory]
    [InlineData("server.pem")]
    [InlineData("ca.pem")]
    public async Task Each_reload_warns_of_a_corrupt_store_until_it_is_repaired(string file)
    {
        Start();
        var whole = File.ReadAllText(PathOf(file));
        Write(file, whole[..^40]);

        var warning = Assert.Single(Started.Reload());
        Clock.Advance(TimeSpan.FromSeconds(10));

        Assert.Matches($"^warning: .*{file}: .*corrupt", warning);
        Assert.Equal([warning], Started.Reload());
        Assert.Null(await RefusalOfAsync(Maker.Issue(Authority, "alice")));
        Write(file, whole);
        Assert.Empty(Started.Reload());
    }

    [Fact]
    public void A_doubtful_line_of_the_revoked_list_is_logged_once_at_the_start_or_when_it_appears()
    {
        const string Joined = "2030-01-31T12:00:00Z CN=a2030-01-31T12:00:00Z CN=b";
        Start($"revokedCertificatesFile={Write("revoked", Joined)}");
        Assert.Equal(1, Logged.AsSpan().Count("may lock out nothing"));

        Write("revoked", $"{Joined}\n# stolen2030-01-31T12:00:00Z CN=c");
        Clock.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(2, Logged.AsSpan().Count("may lock out nothing"));
        Assert.Equal(2, Started.Revoked.Warnings.Count);
    }

    private void AssertKept(string reason)
    {
        var before = Security.Stores.Current;
        Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Same(before, Security.Stores.Current);
        Assert.Contains(reason, Security.Stores.Fault, StringComparison.Ordinal);
        Assert.Contains(reason, Logged, StringComparison.Ordinal);
    }

    private void AssertTaken()
    {
        var before = Security.Stores.Current;
        Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Null(Security.Stores.Fault);
        Assert.NotSame(before, Security.Stores.Current);
    }

    private static void RequireChoiceOfSuites() =>
        Assert.SkipUnless(SystemTls.ChoosesSuites, "this system cannot choose cipher suites");
}
