namespace Quoll.Server.Config;

/// <summary>
/// The keys of Apache ZooKeeper that have no effect here. If running without a key would harm or deceive the operator, the server refuses
/// it. If it would only surprise, the server warns. Other keys are ignored.
/// </summary>
internal static class OtherKeys
{
    private const string Netty = "org.apache.zookeeper.server.NettyServerCnxnFactory";
    private const string Nio = "org.apache.zookeeper.server.NIOServerCnxnFactory";

    public static IReadOnlyList<ConfigKey> All { get; } = [.. Ignored(), .. Warned(), .. Refused()];

    private static IEnumerable<ConfigKey> Ignored() =>
    [
        .. Ignored("it tunes how Apache's servers find and follow each other; Quoll does so in its own way",
            "connectToLearnerMasterLimit", "quorum.cnxn.threads.size", "quorumCnxnTimeoutMs", "leaderConnectDelayDuringRetryMs",
            "multiAddress.*", "leader.*", "learner.*", "follower.*", "observer.*", "fastleader.*",
            "commitLogCount", "snapshotSizeFactor", "forward_learner_requests_to_commit_processor_disabled", "enableEagerACLCheck",
            "observerMaster.*", "version"),
        .. Ignored("changed certificates are always reloaded", "client.certReload", "sslQuorumReloadCertFiles"),
        .. Ignored("only a few TLS handshakes run at a time; further clients wait", "netty.server.outstandingHandshake.limit"),
        .. Ignored("Quoll always uses the operating system's TLS library", "ssl.sslProvider", "ssl.quorum.sslProvider"),
        .. Ignored("it tunes threads and buffers that Quoll does not have",
            "nio.numWorkerThreads", "nio.directBufferBytes", "nio.shutdownTimeout", "netty.*",
            "commitProcessor.*",
            "intBufferStartingSizeBytes", "request_throttler.shutdownTimeout", "watcherCleanThreshold", "watcherCleanIntervalInSeconds",
            "watcherCleanThreadsNum", "maxInProcessingDeadWatchers", "bitHashCacheSize", "maxResponseCacheSize",
            "maxGetChildrenResponseCacheSize"),
        .. Ignored("a waiting request goes on as soon as another is done", "request_throttle_stall_time"),
        .. Ignored(
            "Quoll syncs all pending transactions together as soon as the disk is idle, so a delay gains nothing",
            "flushDelay", "maxWriteQueuePollTime", "maxBatchSize"),
        .. Ignored("it belongs to the JVM", "jvm.pause.*", "jmx.*", "com.sun.*", "sun.*", "java.net.*"),
        .. Ignored("it configures Java's logging; Quoll writes its log to the standard output",
            "log.*", "root.logger", "console.threshold", "tracelog.*", "auditlog.*"),
        .. Ignored("it is a client's setting",
            "client.secure", "clientCnxnSocket", "request.timeout", "disableAutoWatchReset", "shuffleDnsResponse", "hostProvider.*",
            "sasl.client", "sasl.client.*", "sasl.clientconfig", "server.principal", "server.realm"),
        .. Ignored("the Kerberos library does this by itself, as krb5.conf says",
            "kerberos.*", "quorum.auth.kerberos.*", "requireKerberosConfig", "kinit", "jaasLoginRenew"),
        .. Ignored("it only tunes a feature that Quoll does not support",
            "metricsProvider.*", "messageTracker.BufferSize", "pathStats.*",
            "IPAuthenticationProvider.usexforwardedfor", "ensembleAuthName"),
    ];

    private static IEnumerable<ConfigKey> Warned() =>
    [
        Warn("admin.*", "the admin server has no such setting"),
        Warn("metricsProvider.ssl.*", "the port for metrics has no such setting"),
        Warn("watchManagerName", "Quoll uses its own watch manager", "org.apache.zookeeper.server.watch.WatchManager",
            "org.apache.zookeeper.server.watch.WatchManagerOptimized"),
        Warn("syncEnabled", "an observer keeps its log on disk", "true"),
        Warn("leaderServes", "a leader serves clients too", "yes"),
        Warn("forceSnapshotSync", "a leader sends only the part of the log that a learner lacks, if it still has that part", "false"),
        Warn("connection_throttle_*", "no connection is refused at random; connection_throttle_tokens limits new sessions"),
        Warn("request_throttle_drop_stale", "waiting requests of closed connections are always dropped", "true"),
        Warn("request_stale_connection_check", "waiting requests of closed connections are always dropped", "true"),
        Warn("request_stale_latency_check", "throttled_op_wait_time limits how long a request waits", "false"),
        Warn("largeRequestThreshold", "large requests wait until those before them are done; none is refused", "-1"),
        Warn("largeRequestMaxBytes", "a large request waits in its socket until the server has memory for it"),
        Warn("messageTracker.Enabled", "messages are not kept for error reports", "false"),
        Warn("audit.impl.class", "Quoll cannot load a Java class; the audit log is a file (audit.file)",
            "org.apache.zookeeper.audit.Slf4jAuditLogger", "org.apache.zookeeper.audit.Log4jAuditLogger"),
        Warn("pathStats.enabled", "no statistics by path are collected", "false"),
        Warn("ssl.allowReverseDnsLookup", "certificates are checked without reverse lookups", "false"),
        Warn("ssl.quorum.allowReverseDnsLookup", "certificates are checked without reverse lookups", "false"),
        Warn("java.security.krb5.*", $"the Kerberos library reads only krb5.conf; name that file in {SaslKeys.KerberosFile}"),
        Warn("requireClientAuthScheme", $"as on Apache's servers, clients need no login; {SaslKeys.Required}=true demands one"),
        Warn("controllerPort", "the test controller is not started"),
        Warn("testingonly.initialZxid", "a new database starts at zxid 0"),
        Warn("test.allowDiscontinuousProposals", "zxids stay continuous", "false"),
    ];

    private static IEnumerable<ConfigKey> Refused() =>
    [
        Refuse("ssl.context.supplier.class", "Quoll cannot load Java classes; name the files in ssl.keyStore.location"),
        Refuse("ssl.quorum.context.supplier.class", "Quoll cannot load Java classes; name the files in ssl.quorum.keyStore.location"),
        Refuse("ssl.authProvider", "Quoll cannot load this authentication provider; remove it", "x509"),
        Refuse("ssl.quorum.authProvider", "Quoll cannot load this authentication provider; remove it", "x509"),
        Refuse("serverCnxnFactory", "Quoll cannot load a Java connection factory; remove it", Nio, Netty),
        Refuse("oraclePath", "Quoll cannot ask an oracle for the missing vote of two servers; remove it"),
    ];

    private static IEnumerable<ConfigKey> Ignored(string why, params string[] names) =>
        names.Select(name => Named(name, KeySupport.Ignored, why));

    private static ConfigKey Warn(string name, string instead, params string[] harmless) =>
        Named(name, KeySupport.Warned, instead) with { Harmless = harmless };

    private static ConfigKey Refuse(string name, string instead, params string[] harmless) =>
        Named(name, KeySupport.Refused, instead) with { Harmless = harmless };

    private static ConfigKey Named(string name, KeySupport standing, string instead) =>
        new(name.TrimEnd('*'), standing) { Instead = instead, IsPrefix = name.EndsWith('*'), Spelling = Truth };

    private static string Truth(string text) => bool.TryParse(text, out var value) ? (value ? "true" : "false") : text;
}
