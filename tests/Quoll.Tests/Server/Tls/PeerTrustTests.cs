using System.Security.Cryptography.X509Certificates;
using Quoll.Server.Tls;
using Quoll.Testing;

namespace Quoll.Tests.Server.Tls;

public class PeerTrustTests
{
    private const string NotIssued = "its certificate was not issued by a trusted CA";

    private readonly TestClock _clock = new();
    private readonly CertificateMaker _maker;
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _issuer;
    private readonly X509Certificate2 _client;

    public PeerTrustTests()
    {
        _maker = new CertificateMaker(_clock.GetUtcNow());
        _root = _maker.Authority("root");
        _issuer = _maker.Authority("issuer", issuer: _root);
        _client = _maker.Issue(_issuer, "alice");
    }

    [Fact]
    public void A_certificate_of_a_trusted_authority_is_trusted()
    {
        Assert.Null(WhyRefused(_client, [_issuer], [_root]));
        Assert.Equal(NotIssued, WhyRefused(_client, [], [_root]));
        Assert.Equal(NotIssued, WhyRefused(_client, [_issuer, _root], []));
        Assert.Equal(NotIssued, WhyRefused(_client, [_issuer, _root], [_maker.Authority("other")]));
    }

    [Fact]
    public void An_issuer_or_the_certificate_itself_can_be_trusted_without_the_root()
    {
        Assert.Null(WhyRefused(_client, [], [_issuer]));
        Assert.Null(WhyRefused(_client, [_issuer, _root], [_issuer]));
        Assert.Null(WhyRefused(_client, [], [_client]));
        Assert.Null(WhyRefused(_client, [_issuer, _root], [_client]));
        Assert.Equal(NotIssued, WhyRefused(_maker.Issue(_issuer, "bob"), [_issuer, _root], [_client]));
    }

    [Fact]
    public void A_certificate_that_only_names_a_trusted_issuer_is_refused()
    {
        foreach (var forged in (X509Certificate2[])[_maker.Authority("issuer", issuer: _root), _maker.Authority("issuer")])
        {
            var mallory = _maker.Issue(forged, "alice");

            Assert.NotNull(WhyRefused(mallory, [], [_issuer]));
            Assert.NotNull(WhyRefused(mallory, [_issuer], [_issuer]));
            Assert.NotNull(WhyRefused(mallory, [_issuer], [_root]));
            Assert.NotNull(WhyRefused(mallory, [_issuer, _root], [_issuer, _root]));
            Assert.NotNull(WhyRefused(mallory, [], [_client]));
        }

        var fake = _maker.Authority("issuer");
        Assert.NotNull(WhyRefused(_maker.Issue(fake, "alice"), [fake], [_issuer]));
        Assert.NotNull(WhyRefused(_maker.Issue(fake, "alice"), [fake, _issuer, _root], [_issuer, _root]));
    }

    [Fact]
    public void A_client_can_not_issue_certificates()
    {
        var mallory = _maker.Issue(_client, "admin");

        Assert.NotNull(WhyRefused(mallory, [_client, _issuer], [_root]));
        Assert.NotNull(WhyRefused(mallory, [_client], [_issuer]));
        Assert.NotNull(WhyRefused(mallory, [], [_client]));
    }

    [Fact]
    public void Certificates_of_an_authority_with_an_old_and_a_new_key_are_trusted()
    {
        X509Certificate2[] keys = [_maker.Authority("CA"), _maker.Authority("CA"), _maker.Authority("CA")];

        Assert.All(keys, key => Assert.Null(WhyRefused(_maker.Issue(key, "alice"), [], [_root, .. keys])));
        Assert.NotNull(WhyRefused(_maker.Issue(_maker.Authority("CA"), "alice"), [], [_root, .. keys]));
    }

    [Fact]
    public void An_expired_certificate_and_one_for_another_use_are_refused()
    {
        const string NotNow = "its certificate, or that of its CA, expired or is not valid yet";

        Assert.Equal(NotNow, WhyRefused(_maker.Issue(_root, "a", from: -5, to: -1), [], [_root]));
        Assert.Equal(NotNow, WhyRefused(_maker.Issue(_root, "a", from: 1), [], [_root]));

        var server = _maker.Issue(_root, "a", use: CertificateFacts.ServerUse);
        var client = _maker.Issue(_root, "a", use: CertificateFacts.ClientUse);
        Assert.Equal("its certificate lacks the extended key usage clientAuth", WhyRefused(server, [], [_root]));
        Assert.Null(WhyRefused(client, [], [_root]));
    }

    private string? WhyRefused(X509Certificate2 certificate, X509Certificate2[] sent, X509Certificate2[] trusted) =>
        PeerTrust.WhyRefused(certificate, [.. sent], [.. trusted], CertificateFacts.ClientUse, _clock.GetUtcNow());
}
