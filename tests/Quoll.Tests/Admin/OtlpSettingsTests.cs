using Quoll.Admin.Metrics;

namespace Quoll.Tests.Admin;

/// <summary>The standard environment variables of OpenTelemetry.</summary>
public sealed class OtlpSettingsTests
{
    [Theory]
    [InlineData("")]
    [InlineData("OTEL_SERVICE_NAME=coordination")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318 OTEL_METRICS_EXPORTER=none")]
    public void Without_a_collector_for_metrics_nothing_is_sent(string variables) => Assert.Equal(default, Read(variables));

    [Fact]
    public void The_collectors_address_is_enough() => Assert.Equal(
        (new OtlpSettings(new Uri("http://collector:4318/v1/metrics"), "quoll", TimeSpan.FromMinutes(1)), null),
        Read("OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318/"));

    [Fact]
    public void The_other_variables_set_name_and_interval() => Assert.Equal(
        (new OtlpSettings(new Uri("https://collector/v1/metrics"), "coordination", TimeSpan.FromSeconds(5)), null),
        Read("OTEL_EXPORTER_OTLP_ENDPOINT=https://collector OTEL_SERVICE_NAME=coordination OTEL_METRIC_EXPORT_INTERVAL=5000"
            + " OTEL_METRICS_EXPORTER=otlp OTEL_EXPORTER_OTLP_PROTOCOL=http/json"));

    [Theory]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=collector")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4317 OTEL_EXPORTER_OTLP_PROTOCOL=grpc")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318 OTEL_METRIC_EXPORT_INTERVAL=1m")]
    public void What_cannot_be_done_is_named_by_its_variable(string variables)
    {
        var (settings, fault) = Read(variables);

        Assert.Null(settings);
        Assert.StartsWith(variables.Split(' ')[^1], fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Variables_that_have_no_effect_are_named() => Assert.Equal(
        ["OTEL_EXPORTER_OTLP_HEADERS", "OTEL_SDK_DISABLED"],
        OtlpSettings.Ignored(["PATH", "OTEL_SDK_DISABLED", "OTEL_SERVICE_NAME", "OTEL_EXPORTER_OTLP_HEADERS"]));

    private static (OtlpSettings? Settings, string? Fault) Read(string variables)
    {
        var given = variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(each => each.Split('=', 2))
            .ToDictionary(each => each[0], each => each[1]);
        return OtlpSettings.Read(given.GetValueOrDefault);
    }
}
