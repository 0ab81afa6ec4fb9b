namespace Quoll.Server.Status;

internal enum MetricKind
{
    Text,

    /// <summary>A number that rises and falls.</summary>
    Gauge,

    /// <summary>A number that only rises.</summary>
    Counter,

    /// <summary>The count, the sum and the extremes of measured values, and for some their quantiles.</summary>
    Summary,
}

/// <summary>The description of a value for monitoring.</summary>
/// <param name="Name">The name for Prometheus and OTLP. <c>mntr</c> puts <c>zk_</c> before it.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Unit">The unit of its values; empty for a count.</param>
/// <param name="Help">What it means, for operators.</param>
internal record Metric(string Name, MetricKind Kind, string Unit, string Help)
{
    public const string Whole = "0";

    /// <summary>At most four decimals and at least one, as Java prints an average.</summary>
    public const string Average = "0.0###";

    /// <summary>The format of its numbers.</summary>
    public string Format { get; init; } = Whole;

    /// <summary>False if only Prometheus and OTLP have it.</summary>
    public bool InMntr { get; init; } = true;

    /// <summary>True if <c>mntr</c> has the quantiles of this summary.</summary>
    public bool QuantilesInMntr { get; init; }

    /// <summary>The help with the unit.</summary>
    public string Description => Unit.Length == 0 ? Help : $"{Help} Unit: {Unit}.";
}

/// <summary>A metric, with the function that reads its values: none, one, or one for each label.</summary>
internal sealed record Metric<TSource>(
    string Name, MetricKind Kind, string Unit, string Help, Func<Metric, TSource, IEnumerable<Reading>> Values)
    : Metric(Name, Kind, Unit, Help)
{
    public IEnumerable<Reading> Read(TSource source) => Values(this, source);
}
