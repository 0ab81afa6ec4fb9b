using System.Net;
using static Quoll.Server.Config.KeyKinds;

namespace Quoll.Server.Config;

/// <summary>The keys of the admin server and of the port for metrics.</summary>
internal static class AdminKeys
{
    private const string AnAddress = "an IP address, or a host name that resolves to one";
    private const string Prometheus = "PrometheusMetricsProvider";

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        Flag("admin.enableServer", "true", (c, v) => With(c, c.Admin.Http with { IsOn = v })),
        Text("admin.serverAddress", $"{IPAddress.Loopback}", AnAddress, (c, v) =>
            TryReadAddress(v, out var address) ? With(c, c.Admin.Http with { Address = address }) : null),
        Int("admin.serverPort", "8080", 0, (c, v) => With(c, c.Admin.Http with { Port = v }), max: 65535),
        Text("admin.commandURL", "/commands", "a path, such as /commands", (c, v) =>
            v.StartsWith('/') && v.Length > 1 ? c with { Admin = c.Admin with { Commands = v.TrimEnd('/') } } : null),
        Millis("admin.idleTimeout", "30000", 1, (c, v) => With(c, c.Admin.Http with { IdleTimeout = v })),
        Choice("admin.console", "read", ["read", "write", "off"], (c, v) =>
            c with { Admin = c.Admin with { HasConsole = v != "off", TakesChanges = v == "write" } }),
        Words("admin.hosts", "", (c, v) => c with { Admin = c.Admin with { Hosts = v } }),
        Flag("admin.snapshot.enabled", "true", (c, v) => c with { Admin = c.Admin with { SendsSnapshots = v } }),
        Flag("admin.restore.enabled", "true", (c, v) => c with { Admin = c.Admin with { TakesSnapshots = v } }),
        Millis("admin.rateLimiterIntervalInMS", "0", 0, (c, v) => c with { Admin = c.Admin with { SnapshotPause = v } }),
        Text("metricsProvider.className", null, "a class", (c, v) =>
            WithMetrics(c, c.Admin.Metrics with { IsOn = v.EndsWith(Prometheus, StringComparison.Ordinal) })),
        Text("metricsProvider.httpHost", "0.0.0.0", AnAddress, (c, v) =>
            TryReadAddress(v, out var address) ? WithMetrics(c, c.Admin.Metrics with { Address = address }) : null),
        Int("metricsProvider.httpPort", "7000", -1, (c, v) => WithMetrics(c, c.Admin.Metrics with { Port = v }), max: 65535),
        Flag("metricsProvider.counterSuffix", "false", (c, v) => c with { Admin = c.Admin with { CountersEndInTotal = v } }),
    ];

    private static ServerConfig With(ServerConfig config, HttpSettings http) => config with { Admin = config.Admin with { Http = http } };

    private static ServerConfig WithMetrics(ServerConfig config, HttpSettings http) =>
        config with { Admin = config.Admin with { Metrics = http } };
}
