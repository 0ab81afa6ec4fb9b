using System.Net;
using System.Text;
using System.Text.Json;

namespace Quoll.Interop.Admin;

/// <summary>
/// Receives metrics by OTLP, and offers them to Prometheus with the names and labels that OpenTelemetry prescribes.
/// A series keeps its last value if a later report lacks it, as it does for minutes in a real collector.
/// </summary>
internal sealed class OtlpCollector : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly Dictionary<string, string> _series = [];
    private readonly Task _serving;

    public OtlpCollector()
    {
        _listener.Prefixes.Add($"http://127.0.0.1:{Port}/");
        _listener.Start();
        _serving = ServeAsync();
    }

    public int Port { get; } = LoopbackPorts.Free();

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving;
    }

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                await AnswerAsync(await _listener.GetContextAsync());
            }
            catch (Exception e) when (e is HttpListenerException or IOException or ObjectDisposedException)
            {
                // The test has killed the sender, or has ended.
            }
        }
    }

    private async Task AnswerAsync(HttpListenerContext context)
    {
        if (context.Request.HttpMethod == "GET")
        {
            var text = string.Concat(_series.Select(each => $"{each.Key} {each.Value}\n"));
            context.Response.ContentType = "text/plain; version=0.0.4";
            await context.Response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes(text));
        }
        else
        {
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            if (body.Length == context.Request.ContentLength64)
                Store(JsonElement.Parse(body.ToArray()).List("resourceMetrics").Single());
        }

        context.Response.Close();
    }

    private void Store(JsonElement report)
    {
        var resource = AttributesOf(report.GetProperty("resource"));
        var own = $"job=\"{resource["service.name"]}\",instance=\"{resource["service.instance.id"]}\"";
        foreach (var metric in report.List("scopeMetrics").Single().List("metrics"))
        {
            var data = metric.EnumerateObject().Single(part => part.Name is "gauge" or "sum" or "summary");
            var name = metric.Text("name");
            if (data.Name == "sum" && !name.EndsWith("_total", StringComparison.Ordinal))
                name += "_total";
            foreach (var point in data.Value.List("dataPoints"))
            {
                var labels = AttributesOf(point).Select(one => $",{one.Key}=\"{one.Value}\"");
                Store(name, own + string.Concat(labels), point);
            }
        }
    }

    private void Store(string name, string labels, JsonElement point)
    {
        foreach (var field in point.EnumerateObject())
        {
            if (field.Name is "asInt" or "asDouble")
                _series[$"{name}{{{labels}}}"] = $"{field.Value}";
            else if (field.Name is "count" or "sum")
                _series[$"{name}_{field.Name}{{{labels}}}"] = $"{field.Value}";
        }

        foreach (var one in ListOrNone(point, "quantileValues"))
            _series[$"{name}{{{labels},quantile=\"{one.GetProperty("quantile")}\"}}"] = $"{one.GetProperty("value")}";
    }

    private static Dictionary<string, string> AttributesOf(JsonElement owner) => ListOrNone(owner, "attributes")
        .ToDictionary(one => one.Text("key"), one => one.GetProperty("value").Text("stringValue"));

    private static List<JsonElement> ListOrNone(JsonElement owner, string name) =>
        owner.TryGetProperty(name, out _) ? owner.List(name) : [];
}
