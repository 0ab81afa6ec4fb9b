namespace Quoll.Server.Config;

/// <summary>Where Apache's server reads a key: in zoo.cfg, in a Java flag, or in both.</summary>
internal enum ApacheSource { None, File, Flag, Both }

/// <summary>The facts about a key that decide its <see cref="Precedence"/>. The lists hold prefixes of keys.</summary>
internal static class KeyTraits
{
    /// <summary>Apache's QuorumPeerConfig parses these. Any other line sets the property zookeeper.KEY.</summary>
    private static readonly string[] FileOnly =
    [
        "dataDir", "dataLogDir", "clientPort", "secureClientPort", "localSessions", "observerMasterPort", "tickTime",
        "maxClientCnxns", "minSessionTimeout", "maxSessionTimeout", "initLimit", "syncLimit", "electionAlg", "peerType",
        "quorumListenOnAllIPs", "dynamicConfigFile", "autopurge.", "standaloneEnabled", "reconfigEnabled", "sslQuorum",
        "portUnification", "quorum.auth.", "metricsProvider.", "oraclePath",
    ];

    /// <summary>These properties lack the prefix <c>zookeeper.</c>, so no line of Apache's file can set them.</summary>
    private static readonly string[] FlagOnly = ["readonlymode.", "znode.", "java.security."];

    private static readonly string[] QuollOnly =
    [
        "clientConfigurationFile",
        "nio.epoll", "logLevel", "leaderTimeout", "keepConnections", "clickHouseExtensions", "preferredLeader",
        "maxClientCnxnsPerCertificate", "treeSizeLimitInKb", "rateLimit.", "sessionSecret", "admin.console",
        "admin.hosts", "metricsProvider.counterSuffix", "audit.file", "audit.whenFull", "audit.format", "audit.add",
        "tlsConnectionSizeInKb", "limitReceiveBuffers", "inheritAcls",
    ];

    private static readonly string[] Guards =
    [
        "enforce.auth.", SaslKeys.Required, "authProvider.", SaslKeys.LoginFile, "quorum.auth.", "ssl", "fips-mode",
        "audit.enable", "DigestAuthenticationProvider.enabled", "clientPortAddress", "secureClientPortAddress",
        "admin.enableServer", "admin.serverAddress", "admin.forceHttps", "admin.needClientAuth", "admin.snapshot.",
        "admin.console", "admin.rateLimiter", "admin.restore.", "metricsProvider.ssl.", "metricsProvider.httpsPort",
        "metricsProvider.httpHost", "sessionSecret", "inheritAcls",
    ];

    private static readonly string[] Protective =
    [
        .. Guards, "skipACL", "superUser", "DigestAuth", "X509Auth", "SASLAuth", "letAnySaslUser", "allowSaslFailed",
        SaslKeys.Section, "kerberos.", "security.", "secureClientPort", "portUnification", "client.portUnification",
        "admin.portUnification", "admin.hosts", "enforceQuota", "forceSync", "dataDir", "dataLogDir", "db.autocreate",
        "datadir.autocreate", "snapshot.trust.empty",
    ];

    public static ApacheSource SourceOf(string key) => key switch
    {
        _ when Has(QuollOnly, key) => ApacheSource.None,
        _ when Has(FileOnly, key) => ApacheSource.File,
        _ when Has(FlagOnly, key) || key == "jute.maxbuffer" => ApacheSource.Flag,
        _ => ApacheSource.Both,
    };

    /// <summary>The key keeps somebody out, so running without its setting is dangerous.</summary>
    public static bool IsGuard(string key) => Has(Guards, key);

    /// <summary>The key decides about access or the safety of data, so guessing its value is dangerous.</summary>
    public static bool IsProtective(string key) => Has(Protective, key);

    public static bool Has(string[] prefixes, string key) =>
        Array.Exists(prefixes, prefix => key.StartsWith(prefix, StringComparison.Ordinal));
}
