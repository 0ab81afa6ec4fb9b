using Quoll.Client;

namespace OpenTelemetry.Metrics;

/// <summary>OpenTelemetry metrics for ZooKeeper clients.</summary>
public static class ZooKeeperMetrics
{
    /// <summary>Collects the metrics of all ZooKeeper clients: durations of requests, pending requests, watches and sessions.</summary>
    public static MeterProviderBuilder AddZooKeeperInstrumentation(this MeterProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddMeter(Telemetry.Name);
    }
}
