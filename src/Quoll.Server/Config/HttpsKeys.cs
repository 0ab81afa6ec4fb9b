using System.Net;
using static Quoll.Server.Config.ApacheSource;
using static Quoll.Server.Config.KeyKinds;

namespace Quoll.Server.Config;

/// <summary>The keys that give HTTPS to the admin server and to the port for metrics. A port that lacks a store stays closed.</summary>
internal static class HttpsKeys
{
    private const string Metrics = "metricsProvider.ssl.";
    private const string NeedsCertificate = Metrics + "need.client.auth";

    private static readonly string[] OfMetrics = ["keyStore.", "trustStore.", "enabledProtocols", "ciphersuites"];

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        Flag("admin.forceHttps", "false", (c, v) => With(c, c.Admin.Https with { IsForced = v }))
            .From(FileOrFlag).Guard()
            .Means("The admin server speaks only HTTPS, with the key store and trust store set by `ssl.quorum.*`."),
        Flag("admin.portUnification", "false", (c, v) => With(c, c.Admin.Https with { IsOffered = v }))
            .From(FileOrFlag).Protective().IfEmpty(EmptyValue.False)
            .Means("The admin server accepts both HTTP and HTTPS. If it listens on loopback, and every client needs a "
                + "certificate, it asks for an optional one."),
        Flag("admin.needClientAuth", "false", (c, v) => With(c, c.Admin.Https with { NeedsCertificate = v }))
            .From(FileOrFlag).Guard()
            .Means("The admin server accepts only HTTPS, and requires a client certificate."),
        Int("metricsProvider.httpsPort", null, -1, (c, v) =>
            With(c, c.Admin.Https with { MetricsPort = v < 0 ? null : v }), max: 65535)
            .From(FileOnly).Guard().IfEmpty(EmptyValue.UnsetWithoutPrometheus)
            .Means("The HTTPS port for metrics."),
        Flag(NeedsCertificate, "true", (c, v) => With(c, c.Admin.Https with { MetricsNeedCertificate = v }))
            .From(FileOnly).Guard().IfEmpty(EmptyValue.UnsetWithoutPrometheus)
            .Means("The HTTPS port for metrics requires a client certificate."),
        Flag(Metrics + "want.client.auth", "true", (c, v) => With(c, c.Admin.Https with { MetricsWantCertificate = v }))
            .From(FileOnly).Guard().IfEmpty(EmptyValue.UnsetWithoutPrometheus)
            .Means("The HTTPS port for metrics asks for an optional client certificate, and rejects an invalid one."),
        .. TlsKeys.Options(Metrics, "false", c => c.Admin.Https.Metrics, (c, tls) => With(c, c.Admin.Https with { Metrics = tls }))
            .Where(key => OfMetrics.Any(name => key.Name.StartsWith(Metrics + name, StringComparison.Ordinal)))
            .Select(key => key.From(FileOnly)),
    ];

    public static ServerConfig Complete(ServerConfig config, ConfigReport report)
    {
        var admin = config.Admin;
        var metrics = admin.Metrics.IsOn ? MetricsPorts(config, report).ToList() : [];
        return config with { Admin = admin with { Http = AdminPort(config, report), MetricsPorts = metrics } };
    }

    // As in Apache's server, the stores are those of the ports between servers.
    private static HttpSettings AdminPort(ServerConfig config, ConfigReport report)
    {
        var (http, https) = (config.Admin.Http, config.Admin.Https);
        var isForced = https.IsForced || https.NeedsCertificate;
        if (!http.IsOn || !(isForced || https.IsOffered))
            return http;
        var tls = config.Tls.Peers with { Demand = DemandOfAdminPort(config) };
        var reason = https.NeedsCertificate ? "admin.needClientAuth" : isForced ? "admin.forceHttps" : "admin.portUnification";
        return HasStores(tls, report.Find(reason)!,
                isForced ? "the admin server is not started" : "the admin server speaks only plain HTTP", report)
            ? http with { Tls = tls, AllowsPlain = !isForced }
            : http with { IsOn = !isForced };
    }

    // If every client needs a certificate, so does the API. A port on loopback asks for one, as that of the Helm chart
    // must. A port on other addresses does not, because that would open the API to the network.
    private static CertificateDemand DemandOfAdminPort(ServerConfig config)
    {
        if (config.Admin.Https.NeedsCertificate)
            return CertificateDemand.Need;
        var isLocal = config.Admin.Http.Address is { } address && IPAddress.IsLoopback(address);
        var isMutual = config is { Listen.Port: null, Tls: { Port: not null, Clients.Demand: CertificateDemand.Need } };
        return isLocal && isMutual && config.Admin.Https.IsOffered
            ? CertificateDemand.Optional
            : CertificateDemand.None;
    }

    private static IEnumerable<HttpSettings> MetricsPorts(ServerConfig config, ConfigReport report)
    {
        var (plain, https) = (config.Admin.Metrics, config.Admin.Https);
        if (https.MetricsPort is not { } port)
        {
            if (https.MetricsNeedCertificate && report.Find(NeedsCertificate) is { } demand)
                report.Warn(demand, $"{demand.Key}={demand.Value} needs metricsProvider.httpsPort, which is not set, "
                    + "so the port for metrics is not opened");
            else if (plain.Port >= 0)
                yield return plain;
            yield break;
        }

        var hasPlain = plain.Port >= 0 && report.Find("metricsProvider.httpPort") is not null;
        var isUnified = hasPlain && plain.Port == port && port != 0;
        if (hasPlain && !isUnified)
            yield return plain;
        var tls = https.Metrics with { Demand = https.DemandOfMetrics, HandshakeTimeout = config.Tls.Clients.HandshakeTimeout };
        if (HasStores(tls, report.Find("metricsProvider.httpsPort")!, "this port is not opened", report))
            yield return plain with { Port = port, Tls = tls, AllowsPlain = isUnified && tls.Demand != CertificateDemand.Need };
    }

    private static bool HasStores(TlsOptions tls, Setting reason, string otherwise, ConfigReport report)
    {
        var lacksTrust = tls.Demand == CertificateDemand.Need && tls.Stores.TrustPath is null;
        var missing = tls.Stores.KeyPath is null ? "keyStore" : lacksTrust ? "trustStore" : null;
        if (missing is not null)
            report.Warn(reason, $"{reason.Key}={reason.Value} needs {tls.Prefix}{missing}.location, which is not set, "
                + $"so {otherwise}");
        return missing is null;
    }

    private static ServerConfig With(ServerConfig config, HttpsSettings https) =>
        config with { Admin = config.Admin with { Https = https } };
}
