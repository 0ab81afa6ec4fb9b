using Quoll.Client;

namespace OpenTelemetry.Trace;

/// <summary>OpenTelemetry tracing for ZooKeeper clients.</summary>
public static class ZooKeeperTracing
{
    /// <summary>Traces each ZooKeeper request as a span with its operation, path and server. Spans never contain a znode's data.</summary>
    public static TracerProviderBuilder AddZooKeeperInstrumentation(this TracerProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddSource(Telemetry.Name);
    }
}
