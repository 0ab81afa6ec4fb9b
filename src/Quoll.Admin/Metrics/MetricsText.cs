using System.Globalization;
using System.Text;
using Quoll.Server.Status;

namespace Quoll.Admin.Metrics;

/// <summary>The numbers of <see cref="MonitorReport"/> in the text format of Prometheus.</summary>
internal static class MetricsText
{
    private const string Total = "_total";

    public static string Render(ServerStatus status, IEnumerable<Reading> numbers, IEnumerable<Series> summaries)
    {
        var text = new StringBuilder();
        Begin(text, "quoll_info", "gauge");
        text.Append(CultureInfo.InvariantCulture, $"quoll_info{{version=\"{ServerCounters.OwnVersion}\",state=\"{status.Mode}\"}} 1\n");
        var last = "";
        foreach (var reading in numbers)
        {
            if (reading.Key != last)
                Begin(text, reading.Key, reading.Kind == ReadingKind.Counter ? "counter" : "gauge");
            last = reading.Key;
            text.Append(reading.Key).Append(LabelsOf(reading.Label)).Append(' ').Append(reading.Value).Append('\n');
        }

        foreach (var series in summaries)
        {
            if (series.Key != last)
                Begin(text, series.Key, "summary");
            last = series.Key;
            Append(text, series);
        }

        return text.ToString();
    }

    /// <summary>Ends the name of a counter in <c>_total</c>, as the next versions of Apache's server do.</summary>
    public static Reading WithTotal(Reading reading) =>
        reading.Kind == ReadingKind.Counter && !reading.Key.EndsWith(Total, StringComparison.Ordinal)
            ? reading with { Key = reading.Key + Total }
            : reading;

    private static void Append(StringBuilder text, Series series)
    {
        var (key, values) = (series.Key, series.SummaryValues);
        for (var i = 0; i < SummaryValues.Shares.Length && values.Quantiles is { } quantiles; i++)
        {
            var value = quantiles.Length == 0 ? "NaN" : $"{quantiles[i]}";
            text.Append(CultureInfo.InvariantCulture, $"{key}{LabelsOf(series.Label, SummaryValues.Shares[i])} {value}\n");
        }

        var labels = LabelsOf(series.Label);
        text.Append(CultureInfo.InvariantCulture, $"{key}_count{labels} {values.Count}\n{key}_sum{labels} {values.Sum}\n");
    }

    private static string LabelsOf(string? label, double? share = null)
    {
        var quantile = share is null ? null : string.Create(CultureInfo.InvariantCulture, $"quantile=\"{share}\"");
        var key = label is null ? null : $"key=\"{Escape(label)}\"";
        return (key ?? quantile) is null ? "" : $"{{{key}{(key is null || quantile is null ? "" : ",")}{quantile}}}";
    }

    private static void Begin(StringBuilder text, string name, string type) =>
        text.Append("# TYPE ").Append(name).Append(' ').Append(type).Append('\n');

    private static string Escape(string label) => label
        .Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
        .Replace("\n", "\\n", StringComparison.Ordinal);
}
