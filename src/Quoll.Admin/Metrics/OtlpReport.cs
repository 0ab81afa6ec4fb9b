using Quoll.Server.Status;
using static Quoll.Admin.Metrics.OtlpField;

namespace Quoll.Admin.Metrics;

/// <summary>The numbers of <see cref="MetricTable"/> as an OTLP request.</summary>
/// <param name="settings">The attributes, the temporality and the encoding.</param>
/// <param name="instance">Tells this server from the others of the service.</param>
/// <param name="started">The time from which counters count.</param>
internal sealed class OtlpReport(OtlpSettings settings, string instance, DateTimeOffset started)
{
    private const int Delta = 1;
    private const int Cumulative = 2;
    private readonly Dictionary<(string Name, string? Label), (DateTimeOffset At, decimal Number)> _measured = [];

    /// <summary>The growth of each counter that no collector has accepted yet.</summary>
    private readonly Dictionary<(string Name, string? Label), (DateTimeOffset Since, decimal Growth)> _unsent = [];

    /// <summary>The collector has the last report, so the next deltas begin where that one ends.</summary>
    public void OnAccepted() => _unsent.Clear();

    public byte[] Write(DateTimeOffset now, IEnumerable<Reading> readings)
    {
        var resource = new Dictionary<string, string>
        {
            ["service.name"] = "quoll",
            ["service.version"] = ServerCounters.OwnVersion,
            ["service.instance.id"] = instance,
        };
        foreach (var (key, value) in settings.Resource)
            resource[key] = value;
        var attributes = Repeated(1, "attributes", resource.Select(each => AttributeOf(each.Key, each.Value)));
        var metrics = readings.GroupBy(reading => reading.Metric).Select(values => MetricOf(values.Key, values, now));
        var scopes = Repeated(2, "scopeMetrics", [[Repeated(2, "metrics", metrics)]]);
        OtlpField[] request = [Repeated(1, "resourceMetrics", [[Message(1, "resource", attributes), scopes]])];
        return settings.Protocol == OtlpSettings.Json ? ToJson(request) : ToProtobuf(request);
    }

    // The unit is only in the description: collectors would add a unit of its own to the name, which alerts rely on.
    private OtlpField[] MetricOf(Metric metric, IEnumerable<Reading> readings, DateTimeOffset now)
    {
        var points = Repeated(1, "dataPoints", readings.Select(
            reading => metric.Kind == MetricKind.Summary ? SummaryOf(reading, now) : NumberOf(reading, now)));
        var temporality = new OtlpField(2, "aggregationTemporality", settings.SendsDeltas ? Delta : Cumulative);
        var data = metric.Kind switch
        {
            MetricKind.Summary => Message(11, "summary", points),
            MetricKind.Counter => Message(7, "sum", points, temporality, new(3, "isMonotonic", true)),
            _ => Message(5, "gauge", points),
        };
        return [new(1, "name", metric.Name), new(2, "description", metric.Description), data];
    }

    private OtlpField[] NumberOf(Reading reading, DateTimeOffset now)
    {
        var (since, number) = (started, reading.Number);
        if (settings.SendsDeltas && reading.Metric.Kind == MetricKind.Counter)
        {
            // A counter that has fallen was reset.
            var key = (reading.Metric.Name, reading.Label);
            if (_measured.TryGetValue(key, out var last))
                (since, number) = (last.At, number < last.Number ? number : number - last.Number);
            if (_unsent.TryGetValue(key, out var unsent))
                (since, number) = (unsent.Since, unsent.Growth + number);
            (_measured[key], _unsent[key]) = ((now, reading.Number), (since, number));
        }

        OtlpField value = reading.Metric.Format == Metric.Whole
            ? new(6, "asInt", (long)Math.Round(number, MidpointRounding.AwayFromZero))
            : new(4, "asDouble", (double)number);
        return PointOf(reading, since, now, value);
    }

    private OtlpField[] SummaryOf(Reading reading, DateTimeOffset now)
    {
        var values = reading.Summary;
        var quantiles = (values.Quantiles ?? []).Zip(
            SummaryValues.Shares,
            OtlpField[] (value, share) => [new(1, "quantile", share), new(2, "value", (double)value)]);
        return PointOf(
            reading, started, now, new(4, "count", values.Count), new(5, "sum", (double)values.Sum),
            Repeated(6, "quantileValues", quantiles));
    }

    private static OtlpField[] PointOf(
        Reading reading, DateTimeOffset since, DateTimeOffset now, params OtlpField[] values) =>
    [
        new(2, "startTimeUnixNano", NanosecondsOf(since)), new(3, "timeUnixNano", NanosecondsOf(now)), .. values,
        Repeated(7, "attributes", reading.Labels.Select(label => AttributeOf(label.Name, label.Value))),
    ];

    private static OtlpField[] AttributeOf(string key, string value) =>
        [new(1, "key", key), Message(2, "value", new OtlpField(1, "stringValue", value))];

    private static long NanosecondsOf(DateTimeOffset time) => time.ToUnixTimeMilliseconds() * 1_000_000;
}
