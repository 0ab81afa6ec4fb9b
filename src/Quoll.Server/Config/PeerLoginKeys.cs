using Quoll.Core.Election;
using static Quoll.Server.Config.ApacheSource;
using static Quoll.Server.Config.KeyKinds;

namespace Quoll.Server.Config;

internal static class PeerLoginKeys
{
    private const string Prefix = "quorum.auth.";

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        Flag(Prefix + "enableSasl", "false", (c, v) => c with { PeerLogin = c.PeerLogin with { IsOn = v } })
            .From(FileOnly).Guard()
            .Means("Servers may log in to each other by DIGEST-MD5 or Kerberos."),
        Flag(Prefix + "learnerRequireSasl", "false", (c, v) => c with { PeerLogin = c.PeerLogin with { LogsIn = v } })
            .From(FileOnly).Guard()
            .Means("This server authenticates to the other servers by SASL."),
        Flag(Prefix + "serverRequireSasl", "false", (c, v) =>
            c with { PeerLogin = c.PeerLogin with { IsDemanded = v } })
            .From(FileOnly).Guard()
            .Means("This server refuses other servers that do not authenticate by SASL."),
        Text(Prefix + "server.saslLoginContext", "QuorumServer", "the name of a section of the JAAS file", (c, v) =>
            c with { PeerLogin = c.PeerLogin with { UsersSection = v } })
            .From(FileOnly).Guard()
            .Means("The JAAS section that lists the servers that may log in (`user_NAME=\"password\"`), "
                + "or that names a keytab."),
        Text(Prefix + "learner.saslLoginContext", "QuorumLearner", "the name of a section of the JAAS file", (c, v) =>
            c with { PeerLogin = c.PeerLogin with { OwnSection = v } })
            .From(FileOnly).Guard()
            .Means("The JAAS section with this server's `username` and `password`, or its principal and keytab."),
        Text(Prefix + "kerberos.servicePrincipal", "zkquorum/localhost", "a name such as zkquorum/_HOST", (c, v) =>
            v.Contains('/', StringComparison.Ordinal)
                ? c with { PeerLogin = c.PeerLogin with { ServicePrincipal = v } }
                : null)
            .From(FileOnly).Guard().IfEmpty(EmptyValue.Unset)
            .Means("The Kerberos principal of the other servers. "
                + "`_HOST` stands for the host in their `server.N` entries."),
        Flag("kerberos.canonicalizeHostNames", "false", (c, v) =>
            c with { PeerLogin = c.PeerLogin with { UsesCanonicalNames = v } })
            .From(FileOrFlag).Protective().IfEmpty(EmptyValue.False)
            .Means(
                "Treat the hosts in `server.N` entries as aliases, and use their canonical names for Kerberos. TLS and "
                + "the ensemble configuration still use the host names as written."),
    ];

    /// <summary>Checks the keys, and reads the users that they need.</summary>
    public static ServerConfig Complete(ServerConfig config, JaasFile? logins, ConfigReport report)
    {
        var login = config.PeerLogin;
        var at = report.Given.LastOrDefault(setting => setting.Key.StartsWith(Prefix, StringComparison.Ordinal));
        if (at is null || config.Quorum.Ensemble is null)
            return config;
        if (login is { IsDemanded: true, LogsIn: false })
        {
            report.Error(
                at, "quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true: servers would refuse each other");
        }

        if (!login.IsOn && (login.LogsIn || login.IsDemanded))
            report.Error(at, $"{at.Key}={at.Value} needs quorum.auth.enableSasl=true");
        if (!login.IsOn)
            return config;
        if (config.Quorum.ElectionAlg == ElectionAlgorithm.Basic)
            report.Warn(at, $"{at.Key}={at.Value} does not protect leader election: electionAlg=0 uses UDP, "
                + "which SASL cannot authenticate. Use electionAlg=3 on all servers");
        if (config.Sasl.LoginFile is not { } path)
        {
            report.Error(at, $"{at.Key}={at.Value} needs {SaslKeys.LoginFile}: the JAAS file with the users");
            return config;
        }

        if (logins is null)
            return config;
        login = WithSelf(WithUsers(login, logins, path, report), logins, path, report);
        var usesPasswords = login.Users.Count > 0 || login.OwnUser.Length > 0;
        if (usesPasswords && config.Tls.Peers.Stores.FipsMode && report.Find("fips-mode") is { } fips)
        {
            report.Error(fips,
                "fips-mode=true: DIGEST-MD5 is not allowed between servers in FIPS mode; remove either fips-mode or "
                + "the quorum.auth.* keys");
        }

        return config with { PeerLogin = login };
    }

    private static PeerLoginSettings WithUsers(PeerLoginSettings login, JaasFile file, string path, ConfigReport report)
    {
        if (SaslChecks.ModulesOf(file, path, login.UsersSection, report) is not { } modules)
            return login;
        login = login with { Users = SaslChecks.UsersIn(OptionsOf(modules)) };
        return modules.FirstOrDefault(KerberosModule.Is) is { } module
            ? login with { Service = KerberosModule.ServiceOf(module, fault => Error(report, fault, path, module)) }
            : login;
    }

    private static PeerLoginSettings WithSelf(PeerLoginSettings login, JaasFile file, string path, ConfigReport report)
    {
        if (SaslChecks.ModulesOf(file, path, login.OwnSection, report) is not { } modules)
            return login;
        if (modules.FirstOrDefault(KerberosModule.Is) is { } module)
            return login with { Self = KerberosModule.UserOf(module, fault => Error(report, fault, path, module)) };
        var options = OptionsOf(modules);
        if (!(options.TryGetValue("username", out var user) && options.TryGetValue("password", out var password)))
        {
            Error(report, $"section {login.OwnSection} needs username and password", path, modules[0]);
            return login;
        }

        return login with { OwnUser = user, OwnPassword = password };
    }

    private static Dictionary<string, string> OptionsOf(IReadOnlyList<JaasModule> modules) =>
        modules.SelectMany(module => module.Options).DistinctBy(option => option.Key).ToDictionary(StringComparer.Ordinal);

    private static void Error(ConfigReport report, string message, string path, JaasModule at) =>
        report.Error(new ConfigProblem(message, SaslKeys.LoginFile, path, at.Line));
}
