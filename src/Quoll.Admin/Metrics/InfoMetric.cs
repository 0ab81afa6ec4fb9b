using Quoll.Server.Status;

namespace Quoll.Admin.Metrics;

/// <summary>The metric <c>quoll_info</c>, from which the alerts and the dashboard learn a server's role.</summary>
internal static class InfoMetric
{
    private static readonly Metric Scraped =
        new("quoll_info", MetricKind.Gauge, "", "Always 1. The labels give the server's version and role.");

    private static readonly Metric Pushed = Scraped with
    {
        Help = "1 for the server's role, and 0 for the other roles. The labels give the version and the role.",
    };

    /// <summary>Prometheus ends a series as soon as a scrape lacks it, so the current role is enough.</summary>
    public static Reading ForScrape(string mode) => Of(Scraped, mode, 1);

    /// <summary>
    /// A pushed series stays visible for minutes after its last value, also after a restart. Without the zeros, a
    /// server would still seem to be looking for a leader after each election.
    /// </summary>
    public static IEnumerable<Reading> ForPush(string mode) =>
        ServerStatus.Modes.Select(each => Of(Pushed, each, each == mode ? 1 : 0));

    private static Reading Of(Metric metric, string mode, int number) =>
        new(metric) { Number = number, OtherLabels = [("version", ServerCounters.OwnVersion), ("state", mode)] };
}
