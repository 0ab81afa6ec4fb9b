using Quoll.Core;
using Quoll.Server.Config;

namespace Quoll.Server.Status;

/// <summary>Reads the values of <see cref="MetricTable"/> from a running server.</summary>
internal sealed class ServerMetrics(Func<ServerConfig> configuration, ServerCounters counters, MeasuredParts parts)
{
    /// <summary>On the peer's turn: copies the values that the peer has.</summary>
    /// <param name="about">The peer.</param>
    /// <param name="asking">The connections that only ask for the state.</param>
    public Measurement Copy(Introspection about, int asking = 0)
    {
        var status = new ServerStatus(about, counters, asking);
        var copied = MetricTable.ReadOnTurn(new TurnSource(about, status, counters, configuration()));
        return new Measurement(status, copied, files => new HostSource(parts, counters, files));
    }
}

/// <summary>The values that were copied on the peer's turn. Its methods add the others, outside the turn.</summary>
internal sealed class Measurement(ServerStatus status, Reading[] copied, Func<OpenFiles, HostSource> host)
{
    public ServerStatus Status => status;

    /// <summary>The values for Prometheus and OTLP.</summary>
    public IReadOnlyList<Reading> ForCollectors() => Read(metric => metric.Kind != MetricKind.Text, OpenFiles.Count());

    /// <summary>The values for <c>mntr</c>, by their keys there.</summary>
    /// <remarks>The plain gauges come first, because collectd reads only the first 4 KB.</remarks>
    public IEnumerable<Reading> ForMntr(OpenFiles files) => MonitorReport.Flatten(Read(metric => metric.InMntr, files)
        .OrderBy(reading => reading is not { Label: null, Metric.Kind: MetricKind.Text or MetricKind.Gauge }));

    private Reading[] Read(Func<Metric, bool> isWanted, OpenFiles files)
    {
        var source = host(files);
        var others = MetricTable.OfHost.Where(metric => isWanted(metric)).SelectMany(metric => metric.Read(source));
        return [.. copied.Where(reading => isWanted(reading.Metric)), .. others];
    }
}
