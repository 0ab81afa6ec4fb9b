using Quoll.Server.Admin;

namespace Quoll.Tests.Server.Admin;

/// <summary>The text format of Prometheus.</summary>
public sealed class MetricsTextTests
{
    [Fact]
    public void Only_the_names_of_counters_end_in_total_on_request_and_only_once()
    {
        const string Bare = """
            # TYPE znode_count gauge
            znode_count 5
            # TYPE looking_count counter
            looking_count 1
            # TYPE process_cpu_seconds_total counter
            process_cpu_seconds_total 0.5
            # TYPE quota_exceeded_error_per_namespace counter
            quota_exceeded_error_per_namespace{key="a"} 1
            quota_exceeded_error_per_namespace{key="b"} 2
            # TYPE fsynctime summary
            fsynctime_count 3

            """;

        Assert.Equal("""
            # TYPE znode_count gauge
            znode_count 5
            # TYPE looking_count_total counter
            looking_count_total 1
            # TYPE process_cpu_seconds_total counter
            process_cpu_seconds_total 0.5
            # TYPE quota_exceeded_error_per_namespace_total counter
            quota_exceeded_error_per_namespace_total{key="a"} 1
            quota_exceeded_error_per_namespace_total{key="b"} 2
            # TYPE fsynctime summary
            fsynctime_count 3

            """, MetricsText.WithTotals(Bare));
    }
}
