using Quoll.Admin.Metrics;
using Quoll.Server.Status;

namespace Quoll.Tests.Admin;

/// <summary>The text format of Prometheus.</summary>
public sealed class MetricsTextTests
{
    [Fact]
    public void Only_the_names_of_counters_end_in_total_on_request_and_only_once()
    {
        Reading[] readings =
        [
            new(new Metric("znode_count", MetricKind.Gauge, "", "")),
            new(new Metric("looking_count", MetricKind.Counter, "", "")),
            new(new Metric("cpu_seconds_total", MetricKind.Counter, "", "")),
        ];

        Assert.Equal(
            ["znode_count", "looking_count_total", "cpu_seconds_total"],
            readings.Select(MetricsText.WithTotal).Select(reading => reading.Metric.Name));
    }
}
