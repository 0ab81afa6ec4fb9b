namespace Quoll.Server.Config;

/// <summary>
/// Gives the empty values that templates leave the meaning that they have for Apache's server. The lists have the keys
/// for which such a value would otherwise be an error. It remains one where Apache's server refuses it, too, or where
/// it would let somebody in, as with <c>enforce.auth.enabled</c> and <c>ssl.hostnameVerification</c>.
/// </summary>
internal static class EmptyValues
{
    private static readonly string[] Unset =
    [
        "DigestAuthenticationProvider.superDigest", "X509AuthenticationProvider.superUser", "superUser", "superUser.",
        "authProvider.", SaslKeys.KerberosFile, "quorum.auth.kerberos.servicePrincipal", "admin.enableServer",
        "oraclePath", "admin.rateLimiterIntervalInMS", "metricsProvider.ssl.enabledProtocols",
        .. OfTls("clientAuth", "protocol", "enabledProtocols", "handshakeDetectionTimeoutMillis"),
        .. OfTls("context.supplier.class", "authProvider"),
    ];

    /// <summary>Java reads every text except "true" as false, whatever the default is.</summary>
    private static readonly string[] Off =
    [
        "DigestAuthenticationProvider.enabled", "allowSaslFailedClients", "enforceQuota", "audit.enable", "fips-mode",
        "kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal", "kerberos.canonicalizeHostNames",
        "client.portUnification", "admin.portUnification", "admin.snapshot.enabled", "admin.restore.enabled",
        "snapshot.trust.empty", "datadir.autocreate", "db.autocreate", "ssl.clientHostnameVerification",
        .. OfTls("crl", "ocsp"),
    ];

    /// <summary>Java resolves an empty host name to the loopback address.</summary>
    private static readonly string[] Loopback =
        ["clientPortAddress", "secureClientPortAddress", "admin.serverAddress", "metricsProvider.httpHost"];

    /// <summary>Only the provider for Prometheus reads these.</summary>
    private static readonly string[] OfPrometheus =
    [
        "metricsProvider.httpPort", "metricsProvider.httpsPort", "metricsProvider.ssl.need.client.auth",
        "metricsProvider.ssl.want.client.auth",
    ];

    /// <summary>True for an empty value that would be an error, in a place where Apache's server ignores it.</summary>
    public static bool IsIgnored(Setting setting) =>
        setting is { Value: "", Standing: Standing.IgnoredByApache } && KeyTraits.IsProtective(setting.Key)
        && IsUnusable(setting);

    /// <summary>True for a value that is invalid as written, and for empty rules, which would rename users.</summary>
    public static bool IsUnusable(Setting setting) => setting is { Key: "security.auth_to_local", Value: "" }
        || ConfigKeys.Find(setting.Key)?.Apply(new ServerConfig(), setting.Value) is null;

    /// <summary>Replaces or removes the empty values among the chosen settings, and warns of each.</summary>
    public static IEnumerable<Setting> Interpret(List<Setting> chosen, ConfigReport report)
    {
        var hasMetrics = chosen.Exists(setting => setting.Key == "metricsProvider.className"
            && setting.Value.EndsWith(AdminKeys.Prometheus, StringComparison.Ordinal));
        foreach (var setting in chosen)
        {
            var name = setting.Value.Length == 0 ? ConfigKeys.Find(setting.Key)?.Name ?? "" : "";
            if (Unset.Contains(name) || (!hasMetrics && OfPrometheus.Contains(name)))
            {
                report.Warn(setting, $"{setting.Key} is empty, and counts as not set");
            }
            else if (Off.Contains(name) || Loopback.Contains(name))
            {
                var value = Off.Contains(name) ? "false" : "127.0.0.1";
                report.Warn(setting, $"{setting.Key} is empty, which means {value}, as on Apache's server");
                yield return setting with { Value = value };
            }
            else
            {
                yield return setting;
            }
        }
    }

    private static IEnumerable<string> OfTls(params string[] names) =>
        names.SelectMany(name => (string[])[$"ssl.{name}", $"ssl.quorum.{name}"]);
}
