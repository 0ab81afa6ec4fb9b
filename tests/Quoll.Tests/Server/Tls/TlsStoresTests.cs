using Quoll.Server.Config;
using Quoll.Server.Tls;
using static Quoll.TestKit.CertificateMaker;

namespace Quoll.Tests.Server.Tls;

public class TlsStoresTests : StoreScratch
{
    [Fact]
    public void Without_stores_there_is_no_certificate_and_nothing_is_trusted()
    {
        var material = Open(new StoreSettings("ssl.")).Current;

        Assert.Null(material.Certificate);
        Assert.Null(material.Expires);
        Assert.Empty(material.Trusted);
    }

    [Fact]
    public void A_replaced_certificate_is_used_from_the_next_look()
    {
        var stores = Open(new StoreSettings("ssl.") { KeyPath = WriteServer("old") });
        var old = stores.Current;
        Assert.False(stores.Look());
        Assert.Same(old, stores.Current);

        WriteServer("new");

        Assert.True(stores.Look());
        Assert.Equal("CN=new", Subject(stores));
        Assert.False(stores.Look());
    }

    [Fact]
    public void A_bad_replacement_never_takes_effect()
    {
        var path = WriteServer("old");
        var stores = Open(new StoreSettings("ssl.") { KeyPath = path });
        var whole = File.ReadAllText(path);

        Write("server.pem", whole[..^40]);
        Assert.True(stores.Look());
        Assert.Equal("CN=old", Subject(stores));
        Assert.Equal($"ssl.keyStore.location: {path}: the block 'PRIVATE KEY' is incomplete or corrupt", stores.Fault);
        Assert.False(stores.Look());

        WriteServer("new");
        Assert.True(stores.Look());
        Assert.Equal(("CN=new", null), (Subject(stores), stores.Fault));
    }

    [Fact]
    public void An_unexpected_exception_is_a_fault_and_leaves_the_certificates_in_use()
    {
        var path = WriteServer("old");
        var clock = new BrokenClock(Clock.GetUtcNow());
        var stores = new TlsStores(new StoreSettings("ssl.") { KeyPath = path }, clock);

        WriteServer("new");
        clock.IsBroken = true;
        Assert.True(stores.Look());
        Assert.Equal("could not reload ssl.keyStore or ssl.trustStore: unexpected InvalidOperationException (no time)",
            stores.Fault);
        Assert.Equal("CN=old", Subject(stores));

        clock.IsBroken = false;
        Assert.True(stores.Look());
        Assert.Equal(("CN=new", null), (Subject(stores), stores.Fault));
    }

    [Fact]
    public void The_fault_ends_when_the_old_content_is_back()
    {
        var path = WriteServer("old");
        var stores = Open(new StoreSettings("ssl.") { KeyPath = path });
        var (material, content) = (stores.Current, File.ReadAllText(path));

        File.Delete(path);
        Assert.True(stores.Look());
        Assert.Equal($"ssl.keyStore.location: {path}: file not found", stores.Fault);

        Write("server.pem", content);
        Assert.True(stores.Look());
        Assert.Null(stores.Fault);
        Assert.Same(material, stores.Current);
    }

    [Fact]
    public void A_file_that_is_being_written_is_left_for_the_next_look()
    {
        var path = WriteServer("old");
        var stores = Open(new StoreSettings("ssl.") { KeyPath = path });

        Write("server.pem", "-----BEGIN");
        File.SetLastWriteTimeUtc(path, Clock.GetUtcNow().UtcDateTime);
        Assert.False(stores.Look());
        Assert.Null(stores.Fault);

        WriteServer("new");
        File.SetLastWriteTimeUtc(path, Clock.GetUtcNow().UtcDateTime);
        Assert.False(stores.Look());
        Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.True(stores.Look());
        Assert.Equal("CN=new", Subject(stores));
    }

    [Fact]
    public void A_secret_that_Kubernetes_replaces_by_a_link_is_used()
    {
        Portability.RequireSymbolicLinks();
        WriteSecret("1", "old");
        Directory.CreateSymbolicLink(PathOf("..data"), "1");
        foreach (var file in (string[])["tls.crt", "tls.key", "ca.crt"])
            File.CreateSymbolicLink(PathOf(file), $"..data/{file}");
        var stores = Open(new StoreSettings("ssl.") { KeyPath = PathOf("tls.crt"), TrustPath = PathOf("ca.crt") });
        Assert.Equal("CN=old", Subject(stores));

        WriteSecret("2", "new");
        Directory.Delete(PathOf("..data"));
        Directory.CreateSymbolicLink(PathOf("..data"), "2");

        Assert.True(stores.Look());
        Assert.Equal(("CN=new", "CN=authority of new"), (Subject(stores), JavaName.Of(stores.Current.Trusted.Single())));
    }

    [Fact]
    public void A_certificate_that_is_not_valid_yet_is_used_when_it_is()
    {
        var stores = Open(new StoreSettings("ssl.") { KeyPath = WriteServer("old") });

        WriteServer("new", from: 2);
        Assert.True(stores.Look());
        Assert.EndsWith("the certificate of CN=new is not valid before 2025-01-03 00:00:00 UTC", stores.Fault, StringComparison.Ordinal);

        Clock.Advance(TimeSpan.FromDays(2));
        Assert.True(stores.Look());
        Assert.Equal(("CN=new", null), (Subject(stores), stores.Fault));
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("")]
    public void A_password_from_a_file_has_precedence_and_is_read_again(string lineEnd)
    {
        var authority = Maker.Authority("CA");
        var settings = new StoreSettings("ssl.")
        {
            KeyPath = Write("server.p12", Maker.Issue(authority, "old").Export(Pkcs12, "pässword ")),
            KeyPassword = "wrong",
            KeyPasswordPath = Write("password", $"pässword {lineEnd}"),
        };
        var stores = Open(settings);

        Write("server.p12", Maker.Issue(authority, "new").Export(Pkcs12, "other"));
        Write("password", $"other{lineEnd}");

        Assert.True(stores.Look());
        Assert.Equal("CN=new", Subject(stores));
    }

    [Fact]
    public void Several_authorities_with_one_name_are_all_trusted()
    {
        var (old, renewed) = (Maker.Authority("CA", days: 5), Maker.Authority("CA", days: 500));
        var stores = Open(new StoreSettings("ssl.") { TrustPath = Write("ca.pem", Pem(old, renewed)) });

        Assert.Equal([old.Thumbprint, renewed.Thumbprint], stores.Current.Trusted.Select(one => one.Thumbprint));
        Assert.Equal(Clock.GetUtcNow().AddDays(500), stores.Current.Expires);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void PEM_blocks_need_no_line_ends_between_them(bool hasNoneAtAll)
    {
        var certificate = Maker.Issue(Maker.Authority("CA"), "a");
        var text = KeyPem(certificate).Trim() + Pem(certificate).Trim() + "the end";
        var path = Write("server.pem", hasNoneAtAll ? text.ReplaceLineEndings("") : text);

        Assert.Equal("CN=a", Subject(Open(new StoreSettings("ssl.") { KeyPath = path })));
    }

    [Theory]
    [InlineData("")]
    [InlineData(null)]
    public void A_PKCS12_file_may_have_an_empty_password_or_none(string? password)
    {
        var path = Write("server.p12", Maker.Issue(Maker.Authority("CA"), "a").Export(Pkcs12, password));

        Assert.Equal("CN=a", Subject(Open(new StoreSettings("ssl.") { KeyPath = path })));
    }

    [Fact]
    public void Settings_do_not_show_passwords()
    {
        var settings = new StoreSettings("ssl.") { KeyPath = "a.jks", KeyPassword = "swordfish", TrustPassword = "swordfish" };

        Assert.DoesNotContain("swordfish", $"{settings}", StringComparison.Ordinal);
    }

    private const System.Security.Cryptography.X509Certificates.X509ContentType Pkcs12 =
        System.Security.Cryptography.X509Certificates.X509ContentType.Pkcs12;

    private static string Subject(TlsStores stores) => JavaName.Of(stores.Current.Certificate!.TargetCertificate);

    private string WriteServer(string name, int from = -1)
    {
        var certificate = Maker.Issue(Maker.Authority("CA"), name, from);
        return Write("server.pem", Pem(certificate) + KeyPem(certificate));
    }

    private sealed class BrokenClock(DateTimeOffset now) : TimeProvider
    {
        public bool IsBroken { get; set; }

        public override DateTimeOffset GetUtcNow() => IsBroken ? throw new InvalidOperationException("no time") : now;
    }

    private void WriteSecret(string directory, string name)
    {
        Directory.CreateDirectory(PathOf(directory));
        var authority = Maker.Authority($"authority of {name}");
        var certificate = Maker.Issue(authority, name);
        Write($"{directory}/tls.crt", Pem(certificate));
        Write($"{directory}/tls.key", KeyPem(certificate));
        Write($"{directory}/ca.crt", Pem(authority));
    }
}
