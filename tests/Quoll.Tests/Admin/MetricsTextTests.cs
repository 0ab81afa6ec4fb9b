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
            Reading.Gauge("znode_count", 5), Reading.Counter("looking_count", 1),
            Reading.Counter("cpu_seconds_total", 1),
        ];

        Assert.Equal(
            ["znode_count", "looking_count_total", "cpu_seconds_total"],
            readings.Select(MetricsText.WithTotal).Select(reading => reading.Key));
    }
}
