using Quoll.Protocol.Sasl;
using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

public sealed class PeerLoginKeysTests : ConfigScratch
{
    private const string Digest = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    private const string Kerberos = "com.sun.security.auth.module.Krb5LoginModule required";
    private static readonly string[] Ensemble = ["server.1=a:2888:3888", "server.2=b:2888:3888", "initLimit=10", "syncLimit=5"];

    private string Keys => Path.Combine(Root, "keys");

    [Fact]
    public void Servers_log_in_with_passwords()
    {
        var result = Login($$"""QuorumServer { {{Digest}} user_zk="x"; }; QuorumLearner { {{Digest}} username=zk password=x; };""");

        var login = result.Config!.PeerLogin;
        Assert.Equal(["zk"], login.Users.Keys);
        Assert.Equal(("zk", "x", null, null), (login.OwnUser, login.OwnPassword, login.Service, login.Self));
    }

    [Fact]
    public void Elections_by_datagrams_have_no_login_and_so_a_warning()
    {
        var result = Login(
            $$"""QuorumServer { {{Digest}} user_zk="x"; }; QuorumLearner { {{Digest}} username=zk password=x; };""", "electionAlg=0");

        var warning = Assert.Single(result.Warnings, each => each.Key != SaslKeys.LoginFile);
        Assert.Contains("which SASL cannot authenticate", warning.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Servers_log_in_by_Kerberos_and_others_still_with_passwords()
    {
        var module = $"""{Kerberos} useKeyTab=true keyTab="{Keys}" principal="zkquorum/a@HOME";""";

        var login = Login(
            $"QuorumServer {{ {module} {Digest} user_zk=x; }}; QuorumLearner {{ {module} }};",
            "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST").Config!.PeerLogin;

        var self = new KerberosIdentity { Principal = "zkquorum/a@HOME", Keytab = Keys };
        Assert.Equal((self, self, "zkquorum/_HOST"), (login.Service, login.Self, login.ServicePrincipal));
        Assert.Equal(["zk"], login.Users.Keys);
    }

    [Theory]
    [InlineData("QuorumServer { a.B required; };", "Quoll cannot use a.B")]
    [InlineData("QuorumServer { a.Krb5LoginModule required principal=x; };", "a server needs useKeyTab=true")]
    [InlineData($"Server {{ {Digest} user_bob=x; }};", "has no section QuorumServer")]
    public void A_file_without_the_users_is_refused(string text, string reason)
    {
        var result = Login($$"""{{text}} QuorumLearner { {{Digest}} username=zk password=x; };""");

        Assert.Contains(reason, Assert.Single(result.Errors).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_section_without_this_servers_user_is_refused()
    {
        var result = Login($$"""QuorumServer { {{Digest}} user_zk="x"; }; QuorumLearner { {{Digest}} username=zk; };""");

        Assert.Contains("QuorumLearner needs username and password", Assert.Single(result.Errors).Message, StringComparison.Ordinal);
    }

    private ConfigReport Login(string jaas, params string[] more)
    {
        var file = Path.Combine(Root, "jaas.conf");
        File.WriteAllText(file, EscapePaths(jaas));
        File.WriteAllText(Keys, "");
        Directory.CreateDirectory(DataDir);
        File.WriteAllText(Path.Combine(DataDir, "myid"), "1");
        return ReadWith([.. Ensemble, "java.security.auth.login.config=" + file, "quorum.auth.enableSasl=true", .. more]);
    }
}
