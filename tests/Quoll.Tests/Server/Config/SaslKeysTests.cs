using Quoll.Protocol.Sasl;
using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

public sealed class SaslKeysTests : ConfigScratch
{
    private const string Provider = "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
    private const string Login = "org.apache.zookeeper.server.auth.DigestLoginModule required";

    private const string Kerberos = "com.sun.security.auth.module.Krb5LoginModule required";

    private string File => Path.Combine(Root, "jaas.conf");

    private string LoginFile => "java.security.auth.login.config=" + File;

    [Fact]
    public void Users_are_read_from_the_section_of_the_JAAS_file()
    {
        Write($$"""Server { {{Login}} user_bob="bobsecret" "user_joe@EXAMPLE.COM"="x" debug=true; }; Other { {{Login}} user_eve="y"; };""");

        var sasl = Good(LoginFile, Provider).Sasl;
        Assert.Equal([("bob", "bobsecret"), ("joe@EXAMPLE.COM", "x")], sasl.Passwords!.Select(user => (user.Key, user.Value)).Order());
        Assert.True(sasl.Options.IsInAcls);

        Assert.Equal(["eve"], Good(LoginFile, Provider, "sasl.serverconfig=Other").Sasl.Passwords!.Keys);
    }

    [Theory]
    [InlineData("=")]
    [InlineData("file:")]
    [InlineData("=file://")]
    public void The_file_may_be_written_as_for_Java(string before)
    {
        Write($$"""Server { {{Login}} user_bob="x"; };""");

        Assert.Equal(File, Good($"java.security.auth.login.config={before}{File}").Sasl.LoginFile);
    }

    [Fact]
    public void The_file_may_be_named_in_the_flags_for_Java()
    {
        Write($$"""Server { {{Login}} user_bob="x"; };""");
        WriteConfig($"dataDir={DataDir}\nclientPort=2181\n");

        var result = ServerConfigReader.Read(
            CfgPath, [], name => name == "JVMFLAGS" ? $"-Xmx1g -Djava.security.auth.login.config='{File}'" : null);

        Assert.Equal(["bob"], result.Config!.Sasl.Passwords!.Keys);
    }

    [Theory]
    [InlineData("sasl.serverconfig=Server")]
    [InlineData(Provider)]
    public void SASL_without_a_file_has_a_warning(string line) =>
        Assert.Contains("without java.security.auth.login.config", OnlyWarning(line).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("sessionRequireClientSASLAuth=true")]
    [InlineData("enforce.auth.enabled=true\nenforce.auth.schemes=sasl")]
    public void A_demand_for_SASL_without_a_file_is_refused(string lines) =>
        Assert.Contains("needs java.security.auth.login.config", OnlyError(Provider, lines).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("")]
    [InlineData("Server { };")]
    [InlineData("server { a.B required user_bob=x; };")]
    [InlineData("Client { a.B required username=bob password=x; };")]
    public void A_file_without_the_section_is_refused_only_if_clients_must_log_in(string text)
    {
        Write(text);

        var error = OnlyError(LoginFile, Provider, "sessionRequireClientSASLAuth=true");

        Assert.Equal(error, OnlyWarningOfFile(Provider));
        Assert.Equal(File, error.File);
        Assert.Contains("has no section Server with a login module", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_only_for_connections_between_servers_needs_no_section_for_clients()
    {
        Write($$"""QuorumServer { {{Login}} user_s1="x"; }; QuorumLearner { {{Login}} username=s1 password=x; };""");

        Assert.Null(Good(LoginFile).Sasl.Passwords);
        Assert.Contains("has no section Server", OnlyWarningOfFile(Provider).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_is_missing_or_malformed_is_refused_with_its_name_and_line()
    {
        Assert.Contains("cannot be read", OnlyError(LoginFile).Message, StringComparison.Ordinal);
        Write($"Server {{\n{Login}\nuser_bob=98765;\n}};");

        var error = OnlyError(LoginFile);

        Assert.Equal((File, 3), (error.File, error.Line));
        Assert.DoesNotContain("98765", error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("com.sun.security.auth.module.Krb5LoginModule", "needs useKeyTab=true")]
    [InlineData("com.example.Login", "cannot load the login module com.example.Login")]
    public void Other_login_modules_are_refused(string name, string reason)
    {
        Write($"Server {{\n {Login} user_bob=x;\n {name} required; }};");

        var error = OnlyError(LoginFile);

        Assert.Equal(3, error.Line);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_can_have_keys_for_Kerberos_beside_its_users()
    {
        var keys = Path.Combine(Root, "keys");
        System.IO.File.WriteAllText(keys, "");
        var kerberos = $"""{Kerberos} useKeyTab=true keyTab="{keys}" storeKey=true principal="zookeeper/host@HOME";""";
        Write($"Server {{ {kerberos} }};");

        var sasl = Good(LoginFile, Provider, "kerberos.removeRealmFromPrincipal=true", "fips-mode=true").Sasl;
        Assert.Equal(new KerberosIdentity { Principal = "zookeeper/host@HOME", Keytab = keys }, sasl.Service);
        Assert.Equal((null, true, false), (sasl.Passwords, sasl.Names.RemovesRealm, sasl.Names.RemovesHost));

        Write($$"""Server { {{kerberos}} {{Login}} user_bob="x"; };""");
        sasl = Good(LoginFile, "fips-mode=false").Sasl;
        Assert.Equal((keys, "bob"), (sasl.Service!.Keytab, Assert.Single(sasl.Passwords!.Keys)));
    }

    [Theory]
    [InlineData("principal=x", "needs useKeyTab=true")]
    [InlineData("useKeyTab=true", "principal is missing")]
    [InlineData("useKeyTab=true principal=x keyTab=\"/no/such/file\"", "keyTab=/no/such/file: file not found")]
    public void Keys_for_Kerberos_must_exist(string options, string reason)
    {
        Write($"Server {{ {Kerberos} {options}; }};");

        Assert.Contains(reason, OnlyError(LoginFile).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("file:")]
    [InlineData("FILE:")]
    [InlineData("file://")]
    public void The_file_with_the_keys_may_be_written_as_for_Java(string before)
    {
        Assert.SkipWhen(before == "file://" && OperatingSystem.IsWindows(), "a drive letter cannot follow file://");
        Write($$"""Server { {{Kerberos}} useKeyTab=true keyTab="{{before}}{{File}}" principal="zookeeper/host@HOME"; };""");

        Assert.Equal(File, Path.GetFullPath(Good(LoginFile).Sasl.Service!.Keytab!));
    }

    [Fact]
    public void The_configuration_of_Kerberos_must_exist_if_it_is_used()
    {
        const string Missing = "java.security.krb5.conf=/no/such/file";
        Write($$"""Server { {{Kerberos}} useKeyTab=true keyTab="{{File}}" principal="zookeeper/host@HOME"; };""");

        Assert.Equal(File, Good(LoginFile, "java.security.krb5.conf=" + File).Sasl.KerberosFile);
        Assert.EndsWith("file not found", OnlyError(LoginFile, Missing).Message, StringComparison.Ordinal);
        Assert.Empty(ReadWith(Missing).Errors);
    }

    [Fact]
    public void Users_may_be_options_of_Kafkas_module()
    {
        Write("""Server { org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b user_kafka="x"; };""");

        Assert.Equal(["kafka"], Good(LoginFile, Provider).Sasl.Passwords!.Keys);
    }

    [Fact]
    public void SASL_can_be_required_only_with_its_provider()
    {
        Write($$"""Server { {{Login}} user_bob="x"; };""");

        var auth = Good(LoginFile, Provider, "sessionRequireClientSASLAuth=true", "enforce.auth.schemes=digest").Auth;
        Assert.Equal((true, "sasl"), (auth.Enforced, Assert.Single(auth.EnforcedSchemes)));
        auth = Good(LoginFile, Provider, "enforce.auth.enabled=true", "enforce.auth.schemes=sasl,digest").Auth;
        Assert.Equal(["sasl", "digest"], auth.EnforcedSchemes);

        Assert.Contains(
            "needs authProvider.sasl=", OnlyError(LoginFile, "sessionRequireClientSASLAuth=true").Message, StringComparison.Ordinal);
        Assert.Contains(
            "no authentication scheme sasl", OnlyError(LoginFile, "enforce.auth.enabled=true", "enforce.auth.schemes=sasl").Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_other_keys_apply_to_logged_in_users()
    {
        Write($$"""Server { {{Login}} user_super="x" user_bob="y"; };""");

        var sasl = Good(
            LoginFile, Provider, "superUser=bob", "superUser.1=eve", "letAnySaslUserDoX=all", "allowSaslFailedClients=true",
            "SASLAuthenticationProvider.superPassword=z").Sasl;

        Assert.Equal(["bob", "eve"], sasl.Options.SuperUsers.Order());
        Assert.Equal(("all", true, "z"), (sasl.Options.AnyUser, sasl.Options.ServesFailedClients, sasl.Passwords!["super"]));
    }

    [Theory]
    [InlineData("superUser=bob")]
    [InlineData("superUser.1=bob")]
    [InlineData("letAnySaslUserDoX=x")]
    [InlineData("SASLAuthenticationProvider.superPassword=x")]
    public void Without_logins_these_keys_have_no_effect_and_a_warning(string line) =>
        Assert.Contains("no client can log in by SASL", OnlyWarning(line).Message, StringComparison.Ordinal);

    [Fact]
    public void A_password_for_a_user_that_does_not_exist_has_a_warning_and_no_effect()
    {
        Write($$"""Server { {{Login}} user_bob="x"; };""");

        var result = ReadWith(LoginFile, "fips-mode=false", "SASLAuthenticationProvider.superPassword=x");

        Assert.Contains(
            "has no option user_super", Assert.Single(result.Warnings, IsOfFile).Message, StringComparison.Ordinal);
        Assert.Equal(["bob"], result.Config!.Sasl.Passwords!.Keys);
    }

    [Fact]
    public void A_section_without_users_has_a_warning()
    {
        Write($$"""Server { {{Login}}; };""");

        Assert.Contains("nobody can log in", OnlyWarningOfFile("fips-mode=false").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Unknown_providers_are_refused() =>
        Assert.Contains("Quoll cannot load others", OnlyError("authProvider.1=com.example.Provider").Message, StringComparison.Ordinal);

    [Fact]
    public void FIPS_mode_does_not_allow_DIGEST_MD5()
    {
        Write($$"""Server { {{Login}} user_bob="x"; };""");

        Assert.Contains(
            "DIGEST-MD5 is not allowed", OnlyError(LoginFile, "fips-mode=true").Message, StringComparison.Ordinal);
        Assert.Contains("-Dzookeeper.fips-mode=false", OnlyWarningOfFile().Message, StringComparison.Ordinal);
        Assert.DoesNotContain(ReadWith(LoginFile, "fips-mode=false").Warnings, IsOfFile);
    }

    [Fact]
    public void Passwords_are_not_part_of_the_settings_text()
    {
        Write($$"""Server { {{Login}} user_super="hush"; };""");

        var sasl = Good(LoginFile, "SASLAuthenticationProvider.superPassword=hush").Sasl;

        Assert.DoesNotContain("hush", sasl.ToString(), StringComparison.Ordinal);
    }

    private bool IsOfFile(ConfigProblem problem) => problem.File == File;

    private ConfigProblem OnlyWarningOfFile(params string[] lines)
    {
        var read = ReadWith([LoginFile, .. lines]);
        Assert.Empty(read.Errors);
        return Assert.Single(read.Warnings, IsOfFile);
    }

    private void Write(string text) => System.IO.File.WriteAllText(File, EscapePaths(text));
}
