namespace Quoll.Server.Config;

/// <summary>The keys that a running server can change, and the properties that they set.</summary>
internal static class ReloadableKeys
{
    public const string SuperDigest = "DigestAuthenticationProvider.superDigest";

    /// <summary>The meaning of these depends on keys that need a restart.</summary>
    public static readonly string[] Derived = ["minSessionTimeout", "maxSessionTimeout", "4lw.commands.whitelist"];

    private static readonly string[] Names =
    [
        .. Derived, "maxClientCnxns", "maxClientCnxnsPerCertificate", "maxCnxns", "treeSizeLimitInKb",
        "globalOutstandingLimit", "request_throttle_max_requests", "throttled_op_wait_time", "logLevel",
        SuperDigest, "X509AuthenticationProvider.superUser", "superUser", "SASLAuthenticationProvider.superPassword",
        SaslKeys.LoginFile, SaslKeys.Section, "inheritAcls",
    ];

    private static readonly string[] Prefixes = ["connection_throttle_", "rateLimit.", "autopurge.", "superUser."];

    public static bool Contains(string key) => Names.Contains(key) || KeyTraits.Has(Prefixes, key);

    /// <summary>Returns the running configuration with these keys from the next one.</summary>
    public static ServerConfig Merge(ServerConfig running, ServerConfig next)
    {
        var peer = running.Peer with { };
        peer.CopyReloadable(next.Peer);
        return running with
        {
            Given = [.. running.Given.Where(old => !Contains(old.Key)), .. next.Given.Where(set => Contains(set.Key))],
            InvalidKeys = next.InvalidKeys,
            Peer = peer,
            Commands = next.Commands,
            LogLevel = next.LogLevel,
            Limits = running.Limits with
            {
                Connections = next.Limits.Connections,
                ConnectionsPerAddress = next.Limits.ConnectionsPerAddress,
                ConnectionsPerCertificate = next.Limits.ConnectionsPerCertificate,
                TreeSize = next.Limits.TreeSize,
            },
            Storage = running.Storage with
            {
                PurgeInterval = next.Storage.PurgeInterval,
                SnapshotsKept = next.Storage.SnapshotsKept,
            },
            Sasl = running.Sasl with
            {
                LoginFile = next.Sasl.LoginFile,
                Section = next.Sasl.Section,
                Passwords = next.Sasl.Passwords,
                SuperPassword = next.Sasl.SuperPassword,
                Options = running.Sasl.Options with { SuperUsers = next.Sasl.Options.SuperUsers },
            },
        };
    }
}
