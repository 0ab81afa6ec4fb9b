using System.Text.RegularExpressions;
using Quoll.Core.Election;

namespace Quoll.Server.Status;

/// <summary>The form of metrics in <c>mntr</c> and the admin server's <c>monitor</c>: one key for each value.</summary>
internal static partial class MonitorReport
{
    /// <summary>The quantiles of a summary, as Apache's servers name them.</summary>
    private static readonly (string Prefix, double Share)[] Quantiles =
        [("p50_", 0.5), ("p95_", 0.95), ("p99_", 0.99), ("p999_", 0.999)];

    public static string Render(IEnumerable<Reading> flat) =>
        string.Concat(flat.Select(reading => $"zk_{reading.Metric.Name}\t{reading.Value}\n"));

    /// <summary>Moves each label into the name, and splits each summary into its numbers.</summary>
    public static IEnumerable<Reading> Flatten(IEnumerable<Reading> readings) => readings.SelectMany(reading =>
    {
        var metric = reading.Metric with { Name = KeyOf(reading.Metric, reading.Label) };
        return metric.Kind == MetricKind.Summary
            ? PartsOf(metric, reading.Summary)
            : [reading with { Metric = metric, Label = null }];
    });

    public static string PeerState(ServerStatus status) => status.State switch
    {
        ServerState.Leading => status.Serves ? "leading - broadcast" : "leading - synchronization",
        ServerState.Following => status.Serves ? "following - broadcast" : "following - synchronization",
        ServerState.Observing => status.Serves ? "observing - broadcast" : "observing - synchronization",
        _ => "looking - election",
    };

    // The names of znodes are in some labels, and no two labels may have one key.
    private static string KeyOf(Metric metric, string? label) => label switch
    {
        null => metric.Name,
        NamespaceLabels.Other or NamespaceLabels.Hidden => $"_{label[1..]}__{metric.Name}",
        ['-' or '.', ..] when metric.Kind != MetricKind.Summary =>
            $"{Escape(label[0])}{Escape(label[1..])}_{metric.Name}",
        _ => $"{Escape(label)}_{metric.Name}",
    };

    private static string Escape(string label) => Escaped().Replace(label, match => Escape(match.ValueSpan[0]));

    private static string Escape(char c) => $"_x{(int)c:X4}_";

    // Telegraf reads nothing if one key has another character, or begins with a dash or a dot. An underscore is
    // escaped where it would begin an escape, or the key of one of the server's own labels.
    [GeneratedRegex(@"[^A-Za-z0-9_.-]|_(?=x[0-9A-F]{4})|^_(?=(other|hidden)_\z)")]
    private static partial Regex Escaped();

    private static IEnumerable<Reading> PartsOf(Metric metric, SummaryValues values)
    {
        yield return Part("avg_", (decimal)values.Average, Metric.Average);
        yield return Part("min_", values.Min);
        yield return Part("max_", values.Max);
        yield return Part("cnt_", values.Count);
        yield return Part("sum_", values.Sum);
        if (!metric.QuantilesInMntr || values.Quantiles is not { } quantiles)
            yield break;
        foreach (var (prefix, share) in Quantiles)
            yield return Part(prefix, quantiles is [] ? 0 : quantiles[Array.IndexOf(SummaryValues.Shares, share)]);

        Reading Part(string prefix, decimal number, string format = Metric.Whole) =>
            new(metric with { Name = prefix + metric.Name, Kind = MetricKind.Gauge, Format = format })
            {
                Number = number,
            };
    }
}
