using System.Text;
using Quoll.Core.Sessions;
using static Quoll.Server.Config.ApacheSource;
using static Quoll.Server.Config.KeyKinds;

namespace Quoll.Server.Config;

/// <summary>The keys for the secret that passwords of sessions are made with. Apache's servers have none.</summary>
internal static class SessionSecretKeys
{
    private const string PathKey = "sessionSecretFile";
    private const string UseKey = "sessionSecretUse";
    private const int Shortest = 16;

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        FilePath(PathKey, (c, v) => c with { Auth = c.Auth with { SessionSecretPath = v } })
            .From(QuollOnly).Guard()
            .Means(
                "A file with the secret from which session passwords are derived: at least 16 characters, the same on "
                + "all servers. Without a secret, anybody can take over a session."),
        Choice(UseKey, "require", ["accept", "give", "require"], (c, v) =>
            c with { Auth = c.Auth with { SessionSecretUse = Enum.Parse<SecretUse>(v, ignoreCase: true) } })
            .From(QuollOnly).Guard()
            .Means(
                "`accept`: the server accepts session passwords derived from `sessionSecretFile`. `give`: it "
                + "also issues them. `require`: it also rejects any other password. To add a secret to a running "
                + "ensemble, use the values in that order, with a rolling restart for each."),
    ];

    /// <summary>Reads the secret.</summary>
    public static ServerConfig Complete(ServerConfig config, ConfigReport report)
    {
        if (config.Auth.SessionSecretPath is not { } path)
        {
            if (report.Find(UseKey) is { } use)
                report.Error(use, $"{UseKey} is set but {PathKey} is not");
            return config;
        }

        if (ServerConfigReader.ReadBytes(path, report) is not { } bytes)
            return config;

        // The files of the servers may differ in a line end.
        var secret = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(bytes).Trim('\uFEFF', '\r', '\n', ' ', '\t'));
        if (secret.Length < Shortest && report.Find(PathKey) is { } at)
            report.Error(at, $"{PathKey}: {path} has {secret.Length} characters; the secret needs at least {Shortest}");
        return config with { Peer = config.Peer with { SessionSecret = new SessionSecret(secret, config.Auth.SessionSecretUse) } };
    }
}
