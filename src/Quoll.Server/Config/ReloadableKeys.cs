namespace Quoll.Server.Config;

/// <summary>The keys that a running server can change, and the properties that they set.</summary>
internal static class ReloadableKeys
{
    public const string SuperDigest = "DigestAuthenticationProvider.superDigest";

    /// <inheritdoc cref="KeyReload.Derived"/>
    public static IEnumerable<string> Derived =>
        from key in SupportedKeys.All where key.Reload == KeyReload.Derived select key.Name;

    public static bool Contains(string key) => ConfigKeys.Find(key)?.Reload > KeyReload.NeedsRestart;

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
            Tls = running.Tls with { RevokedFile = next.Tls.RevokedFile },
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
