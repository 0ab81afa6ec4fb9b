using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Access;

public sealed class CertificateTests
{
    private const string Alice = "CN=alice,OU=Shop,O=Quoll\\, Inc,C=DE";
    private static readonly AclLine Alices = new(31, "x509", Alice);

    [Fact]
    public void A_certificate_is_an_identity_for_ACLs()
    {
        var driver = new PeerDriver(new PeerOptions { AcceptsCertificates = true });
        var alice = driver.Connect(subject: Alice);
        alice.Do(Ask.Create("/hers", "", CreateMode.Persistent, Alices));
        alice.Do(Ask.Create("/auth", "", CreateMode.Persistent, new AclLine(31, "auth", "")));

        Assert.Equal([Alices], alice.Do(Ask.GetAcl("/auth")).Read().Acl());
        alice.Do(Ask.GetData("/hers"));
        Assert.Equal(ErrorCode.NoAuth, driver.Connect(subject: "CN=alice").ErrorOf(Ask.GetData("/hers")));
        Assert.Equal(ErrorCode.NoAuth, driver.Connect().ErrorOf(Ask.GetData("/hers")));
    }

    [Fact]
    public void Where_a_certificate_is_required_clients_without_one_are_refused()
    {
        var driver = new PeerDriver(new PeerOptions { AcceptsCertificates = true, EnforcedAuthSchemes = ["x509"] });

        driver.Connect(subject: Alice).Do(Ask.Create("/a"));
        var stranger = driver.Connect();
        Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, stranger.ErrorOf(Ask.GetData("/a")));
        Assert.True(stranger.IsClosed);
    }

    [Fact]
    public void Nobody_becomes_the_owner_of_a_certificate_by_saying_so()
    {
        var client = new PeerDriver(new PeerOptions { AcceptsCertificates = true }).Connect();

        Assert.Equal(ErrorCode.AuthFailed, client.ErrorOf(Ask.AddAuth("x509", Alice)));
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void The_super_users_certificate_opens_everything()
    {
        var driver = new PeerDriver(new PeerOptions { AcceptsCertificates = true, SuperSubject = Alice });
        driver.Connect().Do(Ask.Create("/closed", "", CreateMode.Persistent, new AclLine(31, "digest", "bob:x")));

        driver.Connect(subject: Alice).Do(Ask.GetData("/closed"));
        Assert.Equal(ErrorCode.NoAuth, driver.Connect(subject: "CN=bob").ErrorOf(Ask.GetData("/closed")));
    }

    [Theory]
    [InlineData("CN=superuser-ann", true), InlineData("CN=superuser-Ann_Lee-2", true)]
    [InlineData("CN=superuser-", false), InlineData("CN=superuser", false), InlineData("CN=superuser_ann", false)]
    [InlineData("CN=Superuser-ann", false), InlineData("cn=superuser-ann", false), InlineData("superuser-ann", false)]
    [InlineData("CN=no-superuser-ann", false), InlineData("OU=superuser-ann", false)]
    [InlineData("CN=superuser-ann,O=Shop", false), InlineData("O=Shop,CN=superuser-ann", false)]
    [InlineData("CN=superuser-ann+O=Shop", false), InlineData("CN=superuser-ann.example.com", false)]
    [InlineData("CN=superuser-ann lee", false), InlineData("CN=superuser-ann\n", false)]
    [InlineData("CN=superuser-\u0430nn", false), InlineData("CN=superuser-*", false)]
    public void The_prefix_makes_a_superuser_of_only_a_plain_common_name(string subject, bool isSuperuser)
    {
        var driver = new PeerDriver(new PeerOptions { AcceptsCertificates = true, SuperPrefix = "superuser-" });
        driver.Connect().Do(Ask.Create("/closed", "", CreateMode.Persistent, Alices));

        var error = driver.Connect(subject: subject).ErrorOf(Ask.GetData("/closed"));

        Assert.Equal(isSuperuser ? ErrorCode.Ok : ErrorCode.NoAuth, error);
    }

    [Fact]
    public void The_prefix_applies_to_no_other_kind_of_name()
    {
        var access = new AccessControl(new PeerOptions { SuperPrefix = "superuser-" });
        ProvedIdentity[] named =
        [
            .. access.WithSaslUser("CN=superuser-ann", []),
            .. access.Authenticate("digest", new("CN=superuser-ann:x"u8), [])!,
        ];

        Assert.Equal(["sasl", "digest"], named.Select(identity => identity.Scheme));
    }

    [Fact]
    public void A_reload_without_the_prefix_closes_the_connections_of_only_its_superusers()
    {
        var options = new PeerOptions { AcceptsCertificates = true, SuperSubject = "CN=admin" };
        var driver = new PeerDriver(options with { SuperPrefix = "superuser-" });
        string[] subjects = ["CN=superuser-ann", "CN=admin", "CN=app"];
        var clients = Array.ConvertAll(subjects, subject => driver.Connect(subject: subject));

        driver.Peer.ChangeOptions(options);

        driver.Collect();
        Assert.Equal([true, false, false], clients.Select(client => client.IsClosed));
    }

    [Fact]
    public void Without_TLS_the_scheme_is_unknown()
    {
        var client = new PeerDriver(new PeerOptions()).Connect();

        Assert.Equal(ErrorCode.InvalidAcl, client.ErrorOf(Ask.Create("/a", "", CreateMode.Persistent, Alices)));
    }

    [Theory]
    [InlineData("CN=alice", true)]
    [InlineData(Alice, true)]
    [InlineData("1.2.840.113549.1.9.1=#160161,CN=a", true)]
    [InlineData("cn = alice , O=\"Quoll, Inc\"", true)]
    [InlineData("", true)]
    [InlineData("alice", false)]
    [InlineData("CN=alice,", false)]
    [InlineData("CN=alice\\", false)]
    [InlineData("CN=\"alice", false)]
    [InlineData("NAME=alice", false)]
    public void A_name_in_an_ACL_must_be_one_that_Java_reads(string name, bool isValid) =>
        Assert.Equal(isValid, DistinguishedName.IsValid(name));
}
