using Quoll.Cli;
using Quoll.Client;

namespace Quoll.Tests.Cli;

public sealed class ClientConfigurationTests : IDisposable
{
    private const string Digest = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    private const string Kerberos = "com.sun.security.auth.module.Krb5LoginModule required";
    private readonly string _home = Directory.CreateTempSubdirectory("quoll-login-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public void The_user_is_in_the_section_of_the_JAAS_file()
    {
        var login = Login($$"""Client { {{Digest}} username="bob" password="hush"; }; Other { {{Digest}} username=eve password=x; };""");

        Assert.Equal("bob:hush", Text(Read(login).Login));
        Assert.Equal("eve:x", Text(Read(login, "zookeeper.sasl.clientconfig=Other").Login));
        Assert.Null(Read(login, "zookeeper.sasl.client=false").Login);
        Assert.Null(Read("sasl.clientconfig=Client").Login);
    }

    [Fact]
    public void A_user_of_Kerberos_logs_in_too()
    {
        var login = Login($$"""Client { {{Kerberos}} useTicketCache=true; };""");

        var credential = Read(login).Login!;

        Assert.Equal("sasl", credential.Scheme);
        new ZooKeeperClientOptions { ConnectionString = "a", Credentials = [credential] }.Validate();
    }

    [Theory]
    [InlineData("", "there is no section Client with a login module")]
    [InlineData("Client {", "expected")]
    [InlineData("Client { a.B required username=bob; };", "section Client needs username and password")]
    [InlineData("Client { a.Krb5LoginModule required useKeyTab=true keyTab=\"/no/such/file\"; };", "/no/such/file: file not found")]
    public void A_file_without_a_user_is_refused_with_its_name(string text, string reason)
    {
        var failure = Assert.Throws<UsageException>(() => Read(Login(text)));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
        Assert.Contains("login.conf", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Flags_for_Java_name_the_user_too_and_the_file_overrides_them()
    {
        var flags = "-Xmx1g " + LoginFlag($$"""Client { {{Digest}} username=bob password=hush; };""");
        Read("sasl.client=False");

        Assert.Equal("bob:hush", Text(ClientConfiguration.Read(null, flags).Login));
        Assert.Null(ClientConfiguration.Read(Path.Combine(_home, "client.cfg"), flags).Login);
    }

    [Fact]
    public void The_flags_of_a_server_do_not_disturb_a_client()
    {
        var flags = "-Dzookeeper.ssl.keyStore.location=/keys "
            + LoginFlag($$"""Server { {{Digest}} user_bob=hush; };""");

        Assert.Equal(new ClientConfiguration(null, null, null), ClientConfiguration.Read(null, flags));
        Assert.Throws<UsageException>(() => ClientConfiguration.Read(null, flags + " -Dzookeeper.client.secure=TRUE"));
    }

    private static string Text(Credential? credential) => System.Text.Encoding.UTF8.GetString(credential!.Secret.Span);

    [Fact]
    public void Only_unknown_TLS_keys_get_a_warning()
    {
        var (path, warnings) = (Path.Combine(_home, "client.cfg"), new List<string>());
        File.WriteAllLines(path,
        [
            "zookeeper.client.secure=true", "zookeeper.ssl.truststore.location=ca.jks", "ssl.hostnameVerification=true",
            "ssl.quorum.protocol=TLSv1.3", "application.name=shop",
        ]);

        ClientConfiguration.Read(path, warn: warnings.Add);

        Assert.Matches(":2: ssl.truststore.location .*did you mean ssl.trustStore.location", Assert.Single(warnings));
    }

    private string Login(string text)
    {
        var path = Path.Combine(_home, "login.conf");
        File.WriteAllText(path, text);
        return "java.security.auth.login.config=" + path;
    }

    private string LoginFlag(string text) => $"'-D{Login(text)}'";

    private ClientConfiguration Read(params string[] lines)
    {
        var path = Path.Combine(_home, "client.cfg");
        File.WriteAllLines(path, lines.Select(line => Portability.EscapePaths(line, _home)));
        return ClientConfiguration.Read(path);
    }
}
