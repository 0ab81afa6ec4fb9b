using System.Globalization;
using Microsoft.Extensions.Logging;
using Quoll.Core.Election;
using Quoll.Core.Sessions;
using Quoll.Storage;
using static Quoll.Server.Config.KeyKinds;

namespace Quoll.Server.Config;

/// <summary>
/// All supported keys, with their kind, default and target. The server reads the defaults like the operator's values, so only this table
/// knows them.
/// </summary>
internal static class SupportedKeys
{
    /// <summary>Stands for the default session timeouts: 2 ticks for the minimum, 20 for the maximum.</summary>
    public const int FromTickTime = -1;

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        .. Server(), .. Quorum(), .. Limits(), .. Storage(), .. Tree(), .. Auth(),
        .. TlsKeys.All, .. SaslKeys.All, .. PeerLoginKeys.All, .. SessionSecretKeys.All, .. AuditKeys.All, .. AdminKeys.All,
        .. HttpsKeys.All,
    ];

    private static ConfigKey[] Server() =>
    [
        Int("clientPort", null, 0, (c, v) => c with { Listen = c.Listen with { Port = v } }, max: 65535),
        Text("clientPortAddress", null, "an IP address, or a host name that resolves to one", (c, v) =>
            TryReadAddress(v, out var address) ? c with { Listen = c.Listen with { Address = address } } : null),
        Int("clientPortListenBacklog", "-1", -1, (c, v) => c with { Listen = c.Listen with { Backlog = v } }),
        Flag("clientTcpKeepAlive", "false", (c, v) => c with { Listen = c.Listen with { TcpKeepAlive = v } }),
        Int("tickTime", "3000", 1, (c, v) => c with { Peer = c.Peer with { TickTime = v } }),
        Int("minSessionTimeout", "-1", -1, (c, v) => c with { Peer = c.Peer with { MinSessionTimeout = v } }),
        Int("maxSessionTimeout", "-1", -1, (c, v) => c with { Peer = c.Peer with { MaxSessionTimeout = v } }),
        Int("nio.numSelectorThreads", "0", 0, (c, v) => c with { Listen = c.Listen with { Threads = v } }, max: 1024),
        Flag("nio.epoll", "true", (c, v) => c with { Listen = c.Listen with { UsesEpoll = v } }),
        Millis("nio.sessionlessCnxnTimeout", "10000", 1, (c, v) => c with { Listen = c.Listen with { SessionlessTimeout = v } }),
        Words("4lw.commands.whitelist", "srvr", (c, v) => c with { Commands = v.ToHashSet() }),
        Flag("readonlymode.enabled", "false", (c, v) => c with { Peer = c.Peer with { ServesReadOnly = v } }),
        Choice("logLevel", "Information", Enum.GetNames<LogLevel>(), (c, v) =>
            c with { LogLevel = Enum.Parse<LogLevel>(v) }),
    ];

    private static ConfigKey[] Quorum() =>
    [
        Int("initLimit", null, 1, (c, v) => c with { Quorum = c.Quorum with { InitLimit = v } }),
        Int("syncLimit", null, 1, (c, v) => c with { Quorum = c.Quorum with { SyncLimit = v } }),
        Text("leaderTimeout", "900", "0, or at least 100 milliseconds", (c, v) =>
            int.TryParse(v, NumberStyles.None, CultureInfo.InvariantCulture, out var timeout) && timeout is 0 or >= 100
                ? c with { Peer = c.Peer with { LeaderTimeout = timeout } }
                : null),
        Flag("keepConnections", "true", (c, v) => c with { Peer = c.Peer with { KeepsConnections = v } }),
        Flag("clickHouseExtensions", "false", (c, v) => c with { Peer = c.Peer with { ClickHouseExtensions = v } }),
        Text("preferredLeaders", null, "server ids, separated by commas", (c, v) =>
            ServerIds(v) is { } ids ? c with { Peer = c.Peer with { PreferredLeaders = ids } } : null),
        Int("preferredLeaderDelay", "60000", 0, (c, v) => c with { Peer = c.Peer with { PreferredLeaderDelay = v } }),
        Text("dynamicConfigFile", null, "a file", (c, v) =>
            FullPath(v) is { } file ? c with { Quorum = c.Quorum with { DynamicFile = file } } : null),
        Flag("reconfigEnabled", "false", (c, v) => c with { Quorum = c.Quorum with { ReconfigEnabled = v } }),
        Flag("standaloneEnabled", "true", (c, v) => c with { Quorum = c.Quorum with { StandaloneEnabled = v } }),
        Choice("peerType", "participant", ["participant", "observer"], (c, v) => c with { Quorum = c.Quorum with { PeerType = v } }),
        Text("electionAlg", "3", "3 (fast leader election) or 0 (basic, over UDP); Apache's servers refuse 1 and 2, too", (c, v) =>
            v is "0" or "3" ? c with { Quorum = c.Quorum with { ElectionAlg = Enum.Parse<ElectionAlgorithm>(v) } } : null),
        Flag("quorumListenOnAllIPs", "false", (c, v) => c with { Quorum = c.Quorum with { ListenOnAllAddresses = v } }),
        Int("observerMasterPort", "0", -1, (c, v) =>
            c with { Quorum = c.Quorum with { ObserverMasterPort = Math.Max(0, v) } }, max: 65535),
        Int("electionPortBindRetry", "3", 0, (c, v) => c with { Quorum = c.Quorum with { BindRetries = v } }),
        Millis("cnxTimeout", "5000", 1, (c, v) => c with { Quorum = c.Quorum with { ConnectTimeout = v } }),
        Flag("localSessionsEnabled", "false", (c, v) => c with { Quorum = c.Quorum with { LocalSessions = v } }),
        Flag("localSessionsUpgradingEnabled", "false", (c, v) => c with { Peer = c.Peer with { UpgradesLocalSessions = v } }),
        Flag("tcpKeepAlive", "false", (c, v) => c with { Quorum = c.Quorum with { TcpKeepAlive = v } }),
    ];

    private static ConfigKey[] Limits() =>
    [
        Int("maxClientCnxns", "60", -1, (c, v) => c with { Limits = c.Limits with { ConnectionsPerAddress = v } }),
        Int("maxClientCnxnsPerCertificate", "0", 0, (c, v) => c with { Limits = c.Limits with { ConnectionsPerCertificate = v } }),
        Int("maxCnxns", "0", -1, (c, v) => c with { Limits = c.Limits with { Connections = v } }),
        Int("jute.maxbuffer", "1048575", 1, (c, v) => c with { Limits = c.Limits with { MaxFrame = v } }),
        Int("jute.maxbuffer.extrasize", null, 0, (c, v) => c with { Limits = c.Limits with { ExtraSize = Math.Max(1024, v) } }),
        Kilobytes("treeSizeLimitInKb", "0", (c, v) => c with { Limits = c.Limits with { TreeSize = v } }, min: 0),
        Int("globalOutstandingLimit", "1000", 0, (c, v) => c with { Peer = c.Peer with { OutstandingLimit = v } }),
        Int("request_throttle_max_requests", "0", 0, (c, v) =>
            c with { Peer = c.Peer with { Throttle = c.Peer.Throttle with { MaxRequests = v } } }),
        Int("throttled_op_wait_time", "0", 0, (c, v) =>
            c with { Peer = c.Peer with { Throttle = c.Peer.Throttle with { MaxWait = v } } }),
        Int("rateLimit.requestsPerSecond", "0", 0, (c, v) =>
            c with { Peer = c.Peer with { RateLimit = c.Peer.RateLimit with { PerSecond = v } } }),
        Choice("rateLimit.mode", "delay", ["delay", "log"], (c, v) =>
            c with { Peer = c.Peer with { RateLimit = c.Peer.RateLimit with { OnlyLogs = v == "log" } } }),
        Admission("tokens", "0", 0, (a, v) => a with { Tokens = v }),
        Admission("fill_time", "1", 1, (a, v) => a with { FillTime = v }),
        Admission("fill_count", "1", 1, (a, v) => a with { FillCount = v }),
        Flag("connection_throttle_weight_enabled", "false", (c, v) =>
            c with { Peer = c.Peer with { Admission = c.Peer.Admission with { IsWeighted = v } } }),
        Admission("global_session_weight", "3", 1, (a, v) => a with { NewCost = v }),
        Admission("local_session_weight", "1", 1, (a, v) => a with { NewLocalCost = v }),
        Admission("renew_session_weight", "2", 1, (a, v) => a with { ResumedCost = v }),
    ];

    private static ConfigKey Admission(string name, string byDefault, int min, Func<AdmissionOptions, int, AdmissionOptions> set) =>
        Int("connection_throttle_" + name, byDefault, min, (c, v) =>
            c with { Peer = c.Peer with { Admission = set(c.Peer.Admission, v) } });

    private static ConfigKey[] Storage() =>
    [
        Text("dataDir", null, Directory, (c, v) =>
            DirectoryAt(v) is { } dir ? c with { Storage = c.Storage with { DataDir = dir } } : null),
        Text("dataLogDir", null, Directory, (c, v) =>
            DirectoryAt(v) is { } dir ? c with { Storage = c.Storage with { LogDir = dir } } : null),
        Kilobytes("preAllocSize", "65536", (c, v) => WithLog(c, c.Storage.Log with { PreAllocSize = v }), min: 0),
        Int("snapCount", "100000", 2, (c, v) => c with { Peer = c.Peer with { SnapCount = v } }) with { Floor = 2 },
        Kilobytes("snapSizeLimitInKb", "4194304", (c, v) => c with { Peer = c.Peer with { SnapSizeLimit = v } }),
        Kilobytes("txnLogSizeLimitInKb", "-1", (c, v) => WithLog(c, c.Storage.Log with { SizeLimit = v })),
        Word("forceSync", "yes", unless: "no", (c, v) => WithLog(c, c.Storage.Log with { ForceSync = v })),
        Millis("fsync.warningthresholdms", "1000", 0, (c, v) => c with { Storage = c.Storage with { SlowSyncWarning = v } }),
        Choice("snapshot.compression.method", "", ["", "gz", "snappy"], (c, v) =>
            c with { Storage = c.Storage with { Compression = DataFiles.CompressionOf($".{v}") } }),
        Flag("snapshot.trust.empty", "false", (c, v) => c with { Storage = c.Storage with { TrustEmptySnapshot = v } }),
        Flag("datadir.autocreate", "true", (c, v) => c with { Storage = c.Storage with { CreateDirectories = v } }),
        Flag("db.autocreate", "true", (c, v) => c with { Storage = c.Storage with { CreateDatabase = v } }),
        Flag("serializeLastProcessedZxid.enabled", "true", (c, v) => c with { Peer = c.Peer with { SerializeLastProcessedZxid = v } }),

        // The only default that differs from Apache's. Its servers never purge by default, and so fill disks.
        Text("autopurge.purgeInterval", "1", "a number of hours, or a number followed by ms, s, m, h or d; 0 means never", (c, v) =>
            ReadInterval(v) is { } every ? c with { Storage = c.Storage with { PurgeInterval = every } } : null),
        Int("autopurge.snapRetainCount", "3", 3, (c, v) => c with { Storage = c.Storage with { SnapshotsKept = v } }) with { Floor = 3 },
    ];

    private static ConfigKey[] Tree() =>
    [
        Flag("digest.enabled", "true", (c, v) => c with { Peer = c.Peer with { DigestEnabled = v } }),
        Flag("extendedTypesEnabled", "false", (c, v) => c with { Peer = c.Peer with { ExtendedTypesEnabled = v } }),
        Flag("emulate353TTLNodes", "false", (c, v) => c with { Peer = c.Peer with { Emulate353TtlNodes = v } }),
        Word("skipACL", "no", unless: "yes", (c, v) => c with { Peer = c.Peer with { SkipAcl = v } }),
        Flag("enforceQuota", "false", (c, v) => c with { Peer = c.Peer with { EnforceQuota = v } }),
        Flag("closeSessionTxn.enabled", "true", (c, v) => c with { Peer = c.Peer with { CloseSessionTxnEnabled = v } }),
        Int("znode.container.checkIntervalMs", "60000", 1, (c, v) => c with { Peer = c.Peer with { ContainerCheckInterval = v } }),
        Int("znode.container.maxPerMinute", "10000", 1, (c, v) => c with { Peer = c.Peer with { ContainerMaxPerMinute = v } }),
        Int("znode.container.maxNeverUsedIntervalMs", "0", int.MinValue, (c, v) =>
            c with { Peer = c.Peer with { ContainerMaxNeverUsed = Math.Max(0, v) } }),
    ];

    private static ConfigKey[] Auth() =>
    [
        Flag("DigestAuthenticationProvider.enabled", "true", (c, v) => c with { Peer = c.Peer with { DigestAuthenticationEnabled = v } }),
        Choice("DigestAuthenticationProvider.digestAlg", "SHA1", ["SHA1", "SHA-1", "SHA-256", "SHA-384", "SHA-512", "MD5"], (c, v) =>
            c with { Peer = c.Peer with { DigestAlgorithm = v.Replace("-", "", StringComparison.Ordinal) } }),
        Text("DigestAuthenticationProvider.superDigest", null, "name:digest in base64, as in super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
            (c, v) => IsDigestId(v) ? c with { Peer = c.Peer with { SuperDigest = v } } : null) with { Secret = true },
        Flag("enforce.auth.enabled", "false", (c, v) => c with { Auth = c.Auth with { Enforced = v } }),
        Words("enforce.auth.schemes", "", (c, v) => c with { Auth = c.Auth with { EnforcedSchemes = v } }),
    ];

    private static ServerConfig WithLog(ServerConfig config, TxnLogOptions log) =>
        config with { Storage = config.Storage with { Log = log } };

    private const string Directory = "a plain path: the server does not expand quotes, ~ or ${...}, and a backslash is written \\\\";

    // Quotes, "~" and "${…}" would otherwise become a directory with an odd name in the working directory.
    private static string? DirectoryAt(string text) =>
        FullPath(text) is { } path && (!IsOdd(text) || System.IO.Directory.Exists(path)) ? Path.TrimEndingDirectorySeparator(path) : null;

    private static bool IsOdd(string text) =>
        text[0] is '"' or '\'' or '~' || text.Contains("${", StringComparison.Ordinal) || text.Contains(" #", StringComparison.Ordinal)
        || (text is [_, ':', ..] && !Path.IsPathFullyQualified(text));

    private static string? FullPath(string text) => text.Length == 0 || text.Contains('\0') ? null : Path.GetFullPath(text);

    private static bool IsDigestId(string text)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var digest = text.AsSpan(colon + 1);
        return colon > 0 && digest.Length > 0 && Convert.TryFromBase64Chars(digest, new byte[digest.Length], out _);
    }
}
