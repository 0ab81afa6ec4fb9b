using System.Net;
using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

public sealed class EmptyValueTests : ConfigScratch
{
    private static readonly string[] RefusedByApache =
    [
        "clientPort", "clientPortListenBacklog", "tickTime", "minSessionTimeout", "maxSessionTimeout", "initLimit",
        "syncLimit", "dynamicConfigFile", "reconfigEnabled", "standaloneEnabled", "peerType", "electionAlg",
        "quorumListenOnAllIPs", "observerMasterPort", "localSessionsEnabled", "localSessionsUpgradingEnabled",
        "maxClientCnxns", "autopurge.purgeInterval", "autopurge.snapRetainCount", "secureClientPort", "sslQuorum",
        "portUnification", "quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl",
        "DigestAuthenticationProvider.digestAlg", "serverCnxnFactory",
        "secureClientPortAddress",   // without secureClientPort
    ];

    private static readonly string[] Dangerous =
    [
        "dataDir", "dataLogDir", "enforce.auth.enabled", "sessionRequireClientSASLAuth", "sasl.serverconfig",
        "SASLAuthenticationProvider.superPassword", "ssl.hostnameVerification", "ssl.quorum.hostnameVerification",
        "ssl.quorum.clientHostnameVerification", "admin.forceHttps", "admin.needClientAuth",
    ];

    [Fact]
    public void Each_key_of_Apache_may_be_empty_unless_Apache_refuses_that_or_it_is_dangerous()
    {
        Directory.CreateDirectory(Path.Combine(DataDir, "version-2"));
        var refused = ConfigKeys.All.Select(key => key.IsPrefix ? $"{key.Name}1" : key.Name)
            .Where(name => KeyTraits.SourceOf(name) != ApacheSource.QuollOnly && ReadWith($"{name}=").Config is null)
            .ToHashSet();

        refused.SymmetricExceptWith([.. RefusedByApache, .. Dangerous]);
        Assert.Empty(refused);
    }

    [Fact]
    public void Empty_values_open_nothing()
    {
        const string Super = "DigestAuthenticationProvider.superDigest=";
        File.WriteAllText(Path.Combine(Root, "java.env"), $"JVMFLAGS=-Dzookeeper.{Super}super:AAAA");
        var config = Good(Super, "ssl.clientAuth=", "superUser=", "clientPortAddress=", "admin.snapshot.enabled=");

        Assert.Null(config.Peer.SuperDigest);
        Assert.Empty(config.Sasl.Options.SuperUsers);
        Assert.Equal(CertificateDemand.Need, config.Tls.Clients.Demand);
        Assert.Equal(IPAddress.Loopback, config.Listen.Address);
        Assert.False(config.Admin.SendsSnapshots);
        OnlyError("metricsProvider.className=PrometheusMetricsProvider", "metricsProvider.httpsPort=");
    }

    [Fact]
    public void Empty_rules_in_an_ignored_line_or_beside_a_line_rename_nobody()
    {
        const string Key = "security.auth_to_local";
        Assert.Null(ReadWith($"zookeeper.{Key}=").Find(Key));

        File.WriteAllText(Path.Combine(Root, "java.env"), $"JVMFLAGS=-Dzookeeper.{Key}=");
        Assert.Equal("RULE:[1:$1]", ReadWith($"zookeeper.{Key}=RULE:[1:$1]").Find(Key)?.Value);
    }

    [Fact]
    public void An_empty_value_that_Apache_ignores_has_no_effect() =>
        Assert.Null(Good("zookeeper.clientPortAddress=").Listen.Address);
}
