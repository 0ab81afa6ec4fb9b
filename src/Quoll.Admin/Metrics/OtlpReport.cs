using System.Text.Json;
using Quoll.Server.Status;

namespace Quoll.Admin.Metrics;

/// <summary>The numbers of <see cref="MetricTable"/> as an OTLP request in JSON.</summary>
/// <param name="service">The name of the service.</param>
/// <param name="instance">Tells this server from the others of the service.</param>
/// <param name="started">The time from which counters count.</param>
internal sealed class OtlpReport(string service, string instance, DateTimeOffset started)
{
    private const int Cumulative = 2;

    public byte[] Write(DateTimeOffset now, IEnumerable<Reading> readings)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteStartArray("resourceMetrics");
            json.WriteStartObject();
            json.WriteStartObject("resource");
            WriteAttributes(
                json, ("service.name", service), ("service.version", ServerCounters.OwnVersion), ("service.instance.id", instance));
            json.WriteEndObject();
            json.WriteStartArray("scopeMetrics");
            json.WriteStartObject();
            json.WriteStartArray("metrics");
            foreach (var values in readings.GroupBy(reading => reading.Metric))
                WriteMetric(json, values.Key, values, now);
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
        }

        return bytes.ToArray();
    }

    // The unit is only in the description: collectors would add a unit of its own to the name, which alerts rely on.
    private void WriteMetric(Utf8JsonWriter json, Metric metric, IEnumerable<Reading> readings, DateTimeOffset now)
    {
        json.WriteStartObject();
        json.WriteString("name", metric.Name);
        json.WriteString("description", metric.Description);
        if (metric.Kind == MetricKind.Summary)
            WriteSummaries(json, readings, now);
        else
            WriteNumbers(json, metric, readings, now);
        json.WriteEndObject();
    }

    private void WriteNumbers(Utf8JsonWriter json, Metric metric, IEnumerable<Reading> readings, DateTimeOffset now)
    {
        var isCounter = metric.Kind == MetricKind.Counter;
        json.WriteStartObject(isCounter ? "sum" : "gauge");
        if (isCounter)
        {
            json.WriteNumber("aggregationTemporality", Cumulative);
            json.WriteBoolean("isMonotonic", true);
        }

        json.WriteStartArray("dataPoints");
        foreach (var reading in readings)
        {
            BeginPoint(json, reading.Label, now);
            if (metric.Format == Metric.Whole)
                json.WriteString("asInt", reading.Value);
            else
                json.WriteNumber("asDouble", (double)reading.Number);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private void WriteSummaries(Utf8JsonWriter json, IEnumerable<Reading> readings, DateTimeOffset now)
    {
        json.WriteStartObject("summary");
        json.WriteStartArray("dataPoints");
        foreach (var reading in readings)
        {
            var values = reading.Summary;
            BeginPoint(json, reading.Label, now);
            json.WriteString("count", $"{values.Count}");
            json.WriteNumber("sum", values.Sum);
            json.WriteStartArray("quantileValues");
            foreach (var (value, share) in (values.Quantiles ?? []).Zip(SummaryValues.Shares))
            {
                json.WriteStartObject();
                json.WriteNumber("quantile", share);
                json.WriteNumber("value", value);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private void BeginPoint(Utf8JsonWriter json, string? label, DateTimeOffset now)
    {
        json.WriteStartObject();
        json.WriteString("startTimeUnixNano", NanosecondsOf(started));
        json.WriteString("timeUnixNano", NanosecondsOf(now));
        if (label is not null)
            WriteAttributes(json, ("key", label));
    }

    private static void WriteAttributes(Utf8JsonWriter json, params ReadOnlySpan<(string Key, string Value)> attributes)
    {
        json.WriteStartArray("attributes");
        foreach (var (key, value) in attributes)
        {
            json.WriteStartObject();
            json.WriteString("key", key);
            json.WriteStartObject("value");
            json.WriteString("stringValue", value);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static string NanosecondsOf(DateTimeOffset time) => $"{time.ToUnixTimeMilliseconds()}000000";
}
