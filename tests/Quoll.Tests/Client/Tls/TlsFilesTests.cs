using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Tests.Server.Tls;
using static Quoll.Client.ZooKeeperClientOptions;
using static Quoll.TestKit.CertificateMaker;

namespace Quoll.Tests.Client.Tls;

/// <summary>The options from a client's files: their messages, and what a program may do with them.</summary>
public sealed class TlsFilesTests : StoreScratch
{
    private readonly CompanyCertificates _company = new();
    private readonly CertificateMaker _maker = new(DateTimeOffset.UtcNow);

    [Theory]
    [InlineData("callback")]
    [InlineData("online revocation")]
    [InlineData("offline revocation")]
    [InlineData("revocation in the options")]
    [InlineData("empty store")]
    [InlineData("other host")]
    public async Task A_programs_own_check_still_refuses_a_server(string check)
    {
        var files = Open(_company.Issuer);

        Assert.Null(await RefusalAsync(() => files()));
        Assert.NotNull(await RefusalAsync(() =>
        {
            var tls = files();
            var policy = tls.CertificateChainPolicy!;
            if (check == "callback")
                tls.RemoteCertificateValidationCallback ??= (_, _, _, _) => false;
            else if (check == "empty store")
                policy.CustomTrustStore.Clear();
            else if (check == "other host")
                tls.TargetHost = "other.test";
            else if (check == "revocation in the options")
                tls.CertificateRevocationCheckMode = X509RevocationMode.Offline;
            else
                policy.RevocationMode = Enum.Parse<X509RevocationMode>(check.Split(' ')[0], ignoreCase: true);
            return tls;
        }));
    }

    [Theory]
    [InlineData("192.0.2.1", true)]
    [InlineData("", true)]
    [InlineData("192.0.2.2", false)]
    [InlineData("zk2.test", false)]
    public async Task An_address_in_the_common_name_does_not_count_beside_other_names(string other, bool isAccepted)
    {
        var shown = _maker.Issue(_company.Root, "CN=192.0.2.1", other is "" ? [] : [other], from: -1, to: 10);
        var client = Open(_company.Root);
        var shell = ClientConfiguration.Read(WriteConfig($"""
            client.secure=true
            ssl.trustStore.location={PathOf("ca.pem")}
            ssl.keyStore.location={PathOf("own.pem")}
            """));

        foreach (var tls in (SslClientAuthenticationOptions[])[client(), shell.Tls!()])
        {
            using var port = new TlsPort([shown], _company.Root);
            tls.TargetHost = "192.0.2.1";
            Assert.Equal(isAccepted, await port.RefusalAsync(() => tls) is null);
        }
    }

    [Theory]
    [InlineData("same", "app", 10, -1, true)]
    [InlineData("same", "app", -1, -1, true)]
    [InlineData("same", "app", 10, 1, false)]
    [InlineData("same", "app", 300, -1, false)]
    [InlineData("same", "other", 10, -1, false)]
    [InlineData("next", "app", 10, -1, false)]
    [InlineData("next", "app", -1, -1, true)]
    [InlineData("namesake", "app", 10, -1, false)]
    public void An_appended_pair_is_taken_if_it_renews_the_first_or_that_has_expired(
        string issuer, string name, int firstEnds, int secondBegins, bool isTaken)
    {
        var next = issuer == "same"
            ? _company.Issuer
            : _company.NewAuthority(issuer == "next" ? "next" : "issuer", _company.Root);
        var (first, second) = (Issue(_company.Issuer, "app", -4, firstEnds), Issue(next, name, secondBegins, 200));

        var tls = TlsFromPemFiles(null, Write("own.pem", KeyPem(first) + Pem(first) + KeyPem(second) + Pem(second)))();

        Assert.Equal((isTaken ? second : first).RawData, tls.ClientCertificateContext!.TargetCertificate.RawData);

        X509Certificate2 Issue(X509Certificate2 by, string own, int from, int to) => _maker.Issue(
            by, own, from, to, extension: X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
                new X509SubjectKeyIdentifierExtension(by.PublicKey, critical: false)));
    }

    [Fact]
    public async Task An_issuing_CA_that_a_program_adds_to_the_policy_is_no_anchor()
    {
        var tls = Open(_company.NewRoot("other"))();
        tls.CertificateChainPolicy!.CustomTrustStore.Add(_company.Issuer);

        Assert.NotNull(await RefusalAsync(() => tls));
    }

    [Fact]
    public async Task Options_that_a_program_keeps_work_again_and_stay_unchanged()
    {
        var kept = Open(_company.Issuer)();

        Assert.Null(await RefusalAsync(() => kept));
        Assert.Null(await RefusalAsync(() => kept));

        Assert.Null(kept.RemoteCertificateValidationCallback);
        Assert.False(kept.CertificateChainPolicy!.DisableCertificateDownloads);
        Assert.Empty(kept.CertificateChainPolicy.ExtraStore);
    }

    [Fact]
    public async Task A_changed_CA_file_counts_for_the_next_connection()
    {
        var files = Open(_company.Issuer);
        Assert.Null(await RefusalAsync(files));

        Write("ca.pem", Pem(_company.NewAuthority("sibling", _company.Root)));

        Assert.NotNull(await RefusalAsync(files));
    }

    [Fact]
    public async Task Without_a_CA_file_the_system_decides() => Assert.NotNull(await RefusalAsync(
        TlsFromPemFiles(null, Write("client.pem", _company.Key + _company.Chain + Pem(_company.Root)))));

    [Theory]
    [InlineData(SslProtocols.None, -1)]
    [InlineData(SslProtocols.Tls12, -1)]
    [InlineData(SslProtocols.None, 1)]
    public async Task A_rejected_client_says_when_its_certificate_has_expired(SslProtocols protocols, int lastDay)
    {
        var own = _company.NewClient("app", lastDay);
        using var port = new TlsPort([_company.Server, _company.Issuer], _company.NewRoot("other"), protocols);

        var attempt = await port.FirstAttemptAsync(Open(_company.Root, own));

        var expiry = $"this client's certificate expired on {own.NotAfter.ToUniversalTime():u}";
        Assert.Contains(lastDay < 0 ? expiry : "rejected this client", attempt, StringComparison.Ordinal);
        if (protocols == SslProtocols.None && !attempt.Contains("handshake", StringComparison.Ordinal))
            Assert.Contains("lack a quorum", attempt, StringComparison.Ordinal);
    }

    // Reading the disposed certificate would throw on the thread pool, which ends the process.
    [Fact]
    public async Task The_client_does_not_read_a_certificate_that_the_program_may_have_disposed()
    {
        var tls = Open(_company.Root, _company.NewClient("app", to: -1))();
        tls.RemoteCertificateValidationCallback = (_, _, _, errors) =>
        {
            tls.ClientCertificateContext!.TargetCertificate.Dispose();
            return errors == SslPolicyErrors.None;
        };
        using var port = new TlsPort([_company.Server, _company.Issuer], _company.Root);

        Assert.DoesNotContain("expired on", await port.FirstAttemptAsync(() => tls), StringComparison.Ordinal);
    }

    // One attempt takes at least a tenth of a second. An attempt for each certificate would take five minutes.
    [Fact]
    public async Task A_wrong_password_is_not_tried_for_each_certificate_of_a_bundle()
    {
        var key = Write("key", CompanyCertificates.Encrypted(_company.App, iterations: 200_000));
        var bundle = Write("bundle", Pem([_company.App, .. Enumerable.Repeat(_company.Root, 3000)]));

        await Assert.ThrowsAsync<ArgumentException>(() =>
            Task.Run(() => TlsFromPemFiles(null, bundle, key, "wrong")).WaitAsync(TimeSpan.FromMinutes(2)));
    }

    [Theory]
    [InlineData(0, "TlsCaFile")]
    [InlineData(1, "TlsCertificateFile")]
    [InlineData(2, "TlsKeyFile")]
    public void A_key_in_place_of_a_path_is_never_printed(int place, string name)
    {
        var key = _company.Key;
        string[] forms =
        [
            key, _company.Chain + key, key.Replace("\n", @"\n"), key.Replace('\n', ' '),
            string.Concat(key.Split('\n')[1..^2]), Convert.ToBase64String(Encoding.ASCII.GetBytes(key)),
            CompanyCertificates.Encrypted(_company.App), Convert.ToBase64String(CompanyCertificates.Pkcs12(_company.App)),
        ];
        string[] paths = [Write("ca", Pem(_company.Root)), Write("crt", _company.Chain), Write("key", key)];

        foreach (var form in forms)
        {
            paths[place] = form;
            var error = Assert.Throws<ArgumentException>(
                () => new TlsFiles(paths[0], paths[1], paths[2], null) { Prefix = "Tls" }.Open());

            Assert.Equal($"{name} seems to contain a key. Set it to the path of a file.", error.Message);
            Assert.Null(error.InnerException);
        }
    }

    [Fact]
    public void A_file_works_although_its_name_looks_like_a_key() =>
        Assert.NotNull(TlsFromPemFiles(null, Write("crt", _company.Chain), Write("PRIVATE KEY", _company.Key)));

    [Fact]
    public void A_missing_file_is_named_although_its_path_is_valid_Base64()
    {
        var path = "/var/lib/kubelet/pods/0123456789abcdef0123456789abcdef/volumes/secret/ca";

        Assert.Contains(path, Assert.Throws<ArgumentException>(() => TlsFromPemFiles(path)).Message);
    }

    [Fact]
    public void An_unusable_setting_is_named_with_its_cause()
    {
        var (app, password) = (_company.App, CompanyCertificates.Password);
        var one = Write("one.p12", CompanyCertificates.Pkcs12(app));
        var two = Write("two.p12", CompanyCertificates.Pkcs12(app, _company.Server));

        Assert.Matches("^KeyFile is empty", ErrorOf(one, ""));
        Assert.Matches("one.p12: .* Remove KeyFile", ErrorOf(one, Write("key", _company.Key)));
        Assert.Matches("two.p12: The file has 2 keys", ErrorOf(two, null));
        Assert.Matches("der: .* is no PKCS#12 file", ErrorOf(Write("der", app.RawData), null));

        string ErrorOf(string file, string? key) =>
            Assert.Throws<ArgumentException>(() => TlsFromPemFiles(null, file, key, password)).Message;
    }

    private Func<SslClientAuthenticationOptions> Open(X509Certificate2 trusted, X509Certificate2? own = null)
    {
        own ??= _company.App;
        return TlsFromPemFiles(Write("ca.pem", Pem(trusted)), Write("own.pem", KeyPem(own) + Pem(own, _company.Issuer)));
    }

    private async Task<string?> RefusalAsync(Func<SslClientAuthenticationOptions> tls)
    {
        using var port = new TlsPort([_company.Server, _company.Issuer], _company.Root);
        return await port.RefusalAsync(tls);
    }
}
