using System.Globalization;
using System.Text;
using Quoll.Server.Status;

namespace Quoll.Admin.Metrics;

/// <summary>The numbers of <see cref="MetricTable"/> in the text format of Prometheus.</summary>
internal static class MetricsText
{
    private const string Total = "_total";

    public static string Render(ServerStatus status, IEnumerable<Reading> readings)
    {
        var text = new StringBuilder();
        var all = readings.Prepend(InfoMetric.ForScrape(status.Mode));
        foreach (var values in all.GroupBy(reading => reading.Metric.Name))
        {
            Begin(text, values.First().Metric);
            foreach (var reading in values)
            {
                if (reading.Metric.Kind == MetricKind.Summary)
                    AppendSummary(text, reading);
                else
                    text.AppendJoin("", values.Key, LabelsOf(reading), " ", reading.Value, "\n");
            }
        }

        return text.ToString();
    }

    /// <summary>Ends the name of a counter in <c>_total</c>, as the next versions of Apache's server do.</summary>
    public static Reading WithTotal(Reading reading) =>
        reading.Metric is { Kind: MetricKind.Counter, Name: var name }
        && !name.EndsWith(Total, StringComparison.Ordinal)
            ? reading with { Metric = reading.Metric with { Name = name + Total } }
            : reading;

    private static void AppendSummary(StringBuilder text, Reading reading)
    {
        var (key, values) = (reading.Metric.Name, reading.Summary);
        for (var i = 0; i < SummaryValues.Shares.Length && values.Quantiles is { } quantiles; i++)
        {
            var value = quantiles.Length == 0 ? "NaN" : $"{quantiles[i]}";
            text.Append(CultureInfo.InvariantCulture, $"{key}{LabelsOf(reading, SummaryValues.Shares[i])} {value}\n");
        }

        var labels = LabelsOf(reading);
        text.Append(CultureInfo.InvariantCulture, $"{key}_count{labels} {values.Count}\n{key}_sum{labels} {values.Sum}\n");
    }

    private static string LabelsOf(Reading reading, double? share = null)
    {
        var labels = reading.Labels.Select(label => $"{label.Name}=\"{Escape(label.Value)}\"").ToList();
        if (share is not null)
            labels.Add(string.Create(CultureInfo.InvariantCulture, $"quantile=\"{share}\""));
        return labels.Count == 0 ? "" : $"{{{string.Join(',', labels)}}}";
    }

    private static void Begin(StringBuilder text, Metric metric)
    {
        var type = metric.Kind.ToString().ToLowerInvariant();
        text.Append(CultureInfo.InvariantCulture, $"# HELP {metric.Name} {metric.Description}\n");
        text.Append(CultureInfo.InvariantCulture, $"# TYPE {metric.Name} {type}\n");
    }

    private static string Escape(string label) => label
        .Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
        .Replace("\n", "\\n", StringComparison.Ordinal);
}
