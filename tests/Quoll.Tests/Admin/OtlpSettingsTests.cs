namespace Quoll.Tests.Admin;

/// <summary>The standard environment variables of OpenTelemetry. These tests send nothing.</summary>
public sealed class OtlpSettingsTests : OtlpScratch
{
    private const string Export = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";

    [Theory]
    [InlineData("", null)]
    [InlineData("OTEL_SERVICE_NAME=coordination;~ENDPOINT=", null)]
    [InlineData("~ENDPOINT=http://c;OTEL_METRICS_EXPORTER=none", null)]
    [InlineData("~ENDPOINT=http://c;OTEL_METRICS_EXPORTER=prometheus", null)]
    [InlineData("~ENDPOINT=http://c;OTEL_SDK_DISABLED=TRUE", null)]
    [InlineData("~ENDPOINT=http://c:4318/;OTEL_SDK_DISABLED=false;~METRICS_ENDPOINT=", "http://c:4318/v1/metrics")]
    [InlineData("~ENDPOINT=https://c/base?a=b", "https://c/base/v1/metrics?a=b")]
    [InlineData("~ENDPOINT=http://c;~METRICS_ENDPOINT=http://m/own", "http://m/own")]
    [InlineData("~METRICS_ENDPOINT=http://m", "http://m/")]
    [InlineData("OTEL_METRICS_EXPORTER=console, OTLP", "http://localhost:4318/v1/metrics")]
    [InlineData("OTEL_METRICS_EXPORTER=otlp;~PROTOCOL=grpc", "http://localhost:4317" + Export)]
    [InlineData("~ENDPOINT=c:4317;~PROTOCOL=http/json;~METRICS_PROTOCOL=grpc", "https://c:4317" + Export)]
    [InlineData("~ENDPOINT=c:4317;~PROTOCOL=grpc;~INSECURE=true", "http://c:4317" + Export)]
    [InlineData("~ENDPOINT=https://c;~PROTOCOL=grpc;~INSECURE=true", "https://c" + Export)]
    public void The_variables_decide_whether_and_where_metrics_are_sent(string variables, string? address) =>
        Assert.Equal(address, Read(variables)?.Address.AbsoluteUri);

    [Theory]
    [InlineData("PATH=/bin", 60_000, 10_000)]
    [InlineData("OTEL_METRIC_EXPORT_INTERVAL=5000;~TIMEOUT=1;~METRICS_TIMEOUT=700", 5000, 700)]
    [InlineData("OTEL_METRIC_EXPORT_TIMEOUT=300", 60_000, 300)]
    [InlineData("~TIMEOUT=0", 60_000, 30_000)]
    [InlineData("~TIMEOUT=0;OTEL_METRIC_EXPORT_TIMEOUT=0", 60_000, Timeout.Infinite)]
    public void The_shorter_timeout_counts_and_0_is_none(string variables, double interval, double limit)
    {
        var settings = Read($"~ENDPOINT=http://c;{variables}")!;

        Assert.Equal((interval, limit), (settings.Interval.TotalMilliseconds, settings.TimeLimit.TotalMilliseconds));
        Assert.Empty(Logged);
    }

    [Theory]
    [InlineData("~METRICS_ENDPOINT=user:secret@c", false)]
    [InlineData("~HEADERS=Bearer secret", false)]
    [InlineData("~HEADERS=Authorization: Basic secret==", false)]
    [InlineData("~METRICS_HEADERS=key=secret%0A", false)]
    [InlineData("~CLIENT_KEY=secret", false)]
    [InlineData("~HEADERS=Content-Type=secret,a=b", true)]
    [InlineData("~METRICS_ENDPOINT=https://user:secret@c", true)]
    [InlineData("~CERTIFICATE=secret;~METRICS_ENDPOINT=http://c", true)]
    [InlineData("~TRACES_HEADERS=key=secret", true)]
    [InlineData("~PROTOCOL=secret", true)]
    [InlineData("~COMPRESSION=zstd", true)]
    [InlineData("~TIMEOUT=-1", true)]
    [InlineData("OTEL_SDK_DISABLED=1", true)]
    [InlineData("OTEL_METRICS_EXPORTER=otlp,console", true)]
    [InlineData("OTEL_METRIC_EXPORT_INTERVAL=1m", true)]
    [InlineData("OTEL_RESOURCE_ATTRIBUTES=secret", true)]
    public void The_log_names_what_cannot_be_used_but_not_its_value(string variables, bool sends)
    {
        Assert.Equal(sends, Read($"~ENDPOINT=https://c;{variables}") is not null);
        Assert.Contains(Expand(variables.Split('=')[0]), Logged, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", Logged, StringComparison.Ordinal);
    }

    [Fact]
    public void The_address_for_the_log_has_only_the_host_and_the_port() =>
        Assert.Equal("https://c:4318/", $"{Read("~ENDPOINT=https://user:secret@c:4318/secret?secret")!.Origin}");
}
