using System.Text.Json;
using Quoll.Core;

namespace Quoll.Server.Status;

/// <summary>Creates the rows of <see cref="MetricTable"/>. A row whose value is null is left out of a report.</summary>
internal static class MetricRows<TSource>
{
    public static Metric<TSource> Text(string name, string help, Func<TSource, string?> read) => new(
        name, MetricKind.Text, "", help,
        (metric, source) => read(source) is { } text ? [new Reading(metric) { Text = text }] : []);

    public static Metric<TSource> Gauge(string name, string unit, string help, Func<TSource, decimal?> read) => new(
        name, MetricKind.Gauge, unit, help,
        (metric, source) => read(source) is { } number ? [new Reading(metric) { Number = number }] : []);

    public static Metric<TSource> Counter(string name, string unit, string help, Func<TSource, decimal?> read) =>
        Gauge(name, unit, help, read) with { Kind = MetricKind.Counter };

    /// <summary>A gauge that only Prometheus and OTLP have.</summary>
    public static Metric<TSource> OwnGauge(string name, string unit, string help, Func<TSource, decimal?> read) =>
        Gauge(name, unit, help, read) with { InMntr = false };

    /// <summary>A time with fractions of a second, which only Prometheus and OTLP have.</summary>
    public static Metric<TSource> Seconds(string name, MetricKind kind, string help, Func<TSource, TimeSpan> read) =>
        OwnGauge(name, "s", help, source => (decimal)read(source).TotalSeconds) with { Kind = kind, Format = "0.###" };

    /// <summary>One number for each label.</summary>
    public static Metric<TSource> Labelled(
        string name, MetricKind kind, string unit, string help, Func<TSource, IEnumerable<(string, long)>> read) =>
        new(name, kind, unit, help,
        (metric, source) => read(source).Select(each => new Reading(metric, each.Item1) { Number = each.Item2 }));

    public static Metric<TSource> Summary(string name, string unit, string help, Func<TSource, Summary> read) => new(
        name, MetricKind.Summary, unit, help,
        (metric, source) => [new Reading(metric) { Summary = SummaryValues.Of(read(source)) }]);

    /// <summary>One summary for each label.</summary>
    public static Metric<TSource> Summaries(
        string name, string unit, string help, Func<TSource, IEnumerable<(string, SummaryValues)>> read) =>
        new(name, MetricKind.Summary, unit, help,
        (metric, source) => read(source).Select(each => new Reading(metric, each.Item1) { Summary = each.Item2 }));

    /// <summary>A summary of milliseconds whose quantiles are in <c>mntr</c>.</summary>
    public static Metric<TSource> Latency(string name, string help, Func<TSource, Summary> read) =>
        Summary(name, "ms", help, read) with { QuantilesInMntr = true };

    /// <summary>One latency for each server.</summary>
    public static Metric<TSource> Latencies(string name, string help, Func<TSource, SortedList<long, Summary>> read) =>
        Summaries(name, "ms", help, s => read(s).Select(each => ($"{each.Key}", SummaryValues.Of(each.Value)))) with
        {
            QuantilesInMntr = true,
        };

    /// <summary>Labels counts with the names of the enum that indexes them, such as <c>rate_limit</c>.</summary>
    public static IEnumerable<(string Label, long Count)> By<TReason>(long[] counts) where TReason : struct, Enum =>
        Enum.GetNames<TReason>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName).Zip(counts);
}
