using System.Globalization;

namespace Quoll.Admin.Metrics;

/// <summary>How to send metrics to a collector of OpenTelemetry, by its standard environment variables.</summary>
/// <param name="Address">The address for metrics.</param>
/// <param name="Service">The name under which the collector knows the servers.</param>
/// <param name="Interval">The time between two reports.</param>
internal sealed record OtlpSettings(Uri Address, string Service, TimeSpan Interval)
{
    private const string DefaultInterval = "60000";

    private static readonly string[] Supported =
    [
        "OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_PROTOCOL", "OTEL_METRICS_EXPORTER",
        "OTEL_METRIC_EXPORT_INTERVAL", "OTEL_SERVICE_NAME",
    ];

    /// <summary>The variables of OpenTelemetry among these that the server does not read, in order.</summary>
    public static IEnumerable<string> Ignored(IEnumerable<string> variables) => variables
        .Where(name => name.StartsWith("OTEL_", StringComparison.Ordinal))
        .Except(Supported)
        .Order(StringComparer.Ordinal);

    /// <summary>Returns null if no metrics are to be sent, with the reason if the variables ask for what there is not.</summary>
    public static (OtlpSettings? Settings, string? Fault) Read(Func<string, string?> variable)
    {
        if (variable("OTEL_EXPORTER_OTLP_ENDPOINT") is not { Length: > 0 } endpoint
            || (variable("OTEL_METRICS_EXPORTER") is { Length: > 0 } exporter && exporter != "otlp"))
            return default;
        if (variable("OTEL_EXPORTER_OTLP_PROTOCOL") is { Length: > 0 } protocol and not ("http/json" or "http/protobuf"))
            return (null, $"OTEL_EXPORTER_OTLP_PROTOCOL={protocol} is not supported; use http/json, and the collector's port for HTTP");
        if (!Uri.TryCreate($"{endpoint.TrimEnd('/')}/v1/metrics", UriKind.Absolute, out var address)
            || address.Scheme is not ("http" or "https"))
            return (null, $"OTEL_EXPORTER_OTLP_ENDPOINT={endpoint} is not an address like http://collector:4318");
        var text = variable("OTEL_METRIC_EXPORT_INTERVAL") is { Length: > 0 } given ? given : DefaultInterval;
        if (!int.TryParse(text, CultureInfo.InvariantCulture, out var interval) || interval <= 0)
            return (null, $"OTEL_METRIC_EXPORT_INTERVAL={text} is not a number of milliseconds");
        var service = variable("OTEL_SERVICE_NAME") is { Length: > 0 } name ? name : "quoll";
        return (new OtlpSettings(address, service, TimeSpan.FromMilliseconds(interval)), null);
    }
}
