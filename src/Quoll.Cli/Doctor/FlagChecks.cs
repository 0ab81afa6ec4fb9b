using System.Net;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Tools.Findings;

namespace Quoll.Cli.Doctor;

/// <summary>Finds Java flags that override a line of zoo.cfg, and protect less than that line would.</summary>
internal static class FlagChecks
{
    /// <summary>Prefixes of the switches that protect when they are off. The others protect when they are on.</summary>
    private static readonly string[] Permissions =
    [
        "skipACL", "allowSaslFailed", "admin.enableServer", "admin.snapshot.", "admin.restore.", "db.autocreate",
        "datadir.autocreate", "snapshot.trust.empty", "DigestAuthenticationProvider.enabled", "kerberos.",
    ];

    /// <summary>Prefixes of the keys for which any other value admits other users.</summary>
    private static readonly string[] Identities =
    [
        "superUser", "DigestAuthenticationProvider.superDigest", "X509Auth", "SASLAuth", "letAnySaslUser",
        SaslKeys.LoginFile, SaslKeys.Section, "ssl.trustStore.location", "ssl.quorum.trustStore.location",
    ];

    public static IEnumerable<Finding> Run(ConfigReport report) =>
        from flag in report.Given
        where flag.IsJavaProperty
        let line = report.Stated.LastOrDefault(
            each => each.Key == flag.Key && each is { IsJavaProperty: false, Standing: Standing.IgnoredByApache })
        where line is { Value: not "" } && line.Value != flag.Value && Loosens(flag.Key, line.Value, flag.Value)
        select Finding.Fault(FindingKind.FlagOverrides,
            $"A Java flag in {flag.File} overrides {flag.Key} in {line.File}, line {line.Line}, with a less "
            + "restrictive value.",
            "Remove the flag. If the flag's value is intended, remove the overridden line instead.");

    private static bool Loosens(string key, string line, string flag) => key switch
    {
        "4lw.commands.whitelist" or "enforce.auth.schemes" =>
            !KeyKinds.Split(line).Contains("*") && KeyKinds.Split(flag).Except([.. KeyKinds.Split(line), "srvr"]).Any(),
        "admin.serverAddress" => !HostAddresses.IsWildcard(line) && !IsLoopback(flag),
        "ssl.clientAuth" or "ssl.quorum.clientAuth" => line == "need" || flag == "none",

        // These ports accept plaintext with either value.
        "admin.portUnification" or "client.portUnification" => false,
        _ when KeyTraits.Has(Identities, key) => true,
        _ when KeyTraits.Has(Permissions, key) => flag is "true" or "yes",
        _ => KeyTraits.IsProtective(key) && flag is "false" or "no",
    };

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
