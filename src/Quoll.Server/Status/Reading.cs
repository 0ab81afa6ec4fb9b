using System.Globalization;

namespace Quoll.Server.Status;

/// <summary>One value of a metric. The metric's kind says which of the properties has it.</summary>
/// <param name="Metric">The metric.</param>
/// <param name="Label">For one of several values of the metric: what it is about.</param>
internal readonly record struct Reading(Metric Metric, string? Label = null)
{
    public string? Text { get; init; }

    /// <summary>A decimal holds each 64-bit number exactly, and fractions too.</summary>
    public decimal Number { get; init; }

    public SummaryValues Summary { get; init; }

    /// <summary>Labels that only Prometheus and OTLP have.</summary>
    public (string Name, string Value)[]? OtherLabels { get; init; }

    /// <summary>All labels for Prometheus and OTLP, where <see cref="Label"/> has the name <c>key</c>.</summary>
    public (string Name, string Value)[] Labels =>
        Label is null ? OtherLabels ?? [] : [("key", Label), .. OtherLabels ?? []];

    /// <summary>The text or the number, as reports print it.</summary>
    public string Value => Text ?? Number.ToString(Metric.Format, CultureInfo.InvariantCulture);
}
