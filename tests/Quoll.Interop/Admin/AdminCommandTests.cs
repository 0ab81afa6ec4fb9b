using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>The commands of the admin server, which monitoring tools read.</summary>
public sealed partial class AdminCommandTests : IAsyncLifetime
{
    /// <summary>Fields of Apache's server about what Quoll does not have or measure.</summary>
    private static readonly string[] Missing =
    [
        "client_response_stats", "client_response", "provider_null", "non_mtlsremote_conn_count", "non_mtlslocal_conn_count",
    ];

    private readonly HttpClient _http = new();
    private readonly Dictionary<ServerKind, int> _ports = [];
    private readonly List<ServerProcess> _servers = [];

    public async ValueTask InitializeAsync()
    {
        foreach (var kind in Enum.GetValues<ServerKind>())
        {
            _ports[kind] = LoopbackPorts.Free();
            _servers.Add(await ServerProcess.StartAsync(
                kind, "admin.enableServer=true", $"admin.serverPort={_ports[kind]}", "admin.serverAddress=127.0.0.1"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    [Fact, Trait("server", "Apache")]
    public async Task All_commands_have_the_fields_and_types_of_Apaches_server()
    {
        var sessions = new List<RawSession>();
        foreach (var server in _servers)
        {
            var session = await RawSession.OpenAsync(server.EndPoint);
            await session.CreateAsync("/e", "x", flags: 1);
            await session.WatchAsync("/e");
            sessions.Add(session);
        }

        var names = Names(await GetAsync(ServerKind.Apache, "/commands"));
        var expected = names.Union(["restore", "shed_connections", "snapshot", "zabstate"])
            .Order(StringComparer.Ordinal);
        Assert.Equal(expected, Names(await GetAsync(ServerKind.Quoll, "/commands")));
        foreach (var name in names.Except(["monitor", "environment", "system_properties", "initial_configuration", "hash"]))
        {
            var (apaches, own) = (await FieldsAsync(ServerKind.Apache, name), await FieldsAsync(ServerKind.Quoll, name));
            Assert.Empty(apaches.Except(own).Where(field => !field.Split('.', ':').Intersect(Missing).Any()).Select(field => name + field));
        }

        // Tools know the numbers by Apache's names; names of our own are for the console and quoll doctor.
        // Only Apache's development version counts operations.
        Assert.Equal(
            [
                ".disk_free_bytes: Number", ".disk_size_bytes: Number", ".log_disk_waits_ms: Number",
                ".oversized_child_lists: Number",
                ".rate_limit_delayed_count: Number", ".rate_limit_exceeded_count: Number",
                ".serial_work_percent: Number", ".tree_size_bytes: Number", ".tree_size_limit_bytes: Number",
                ".znode_counters_left: Number",
            ],
            (await FieldsAsync(ServerKind.Quoll, "monitor")).Except(await FieldsAsync(ServerKind.Apache, "monitor"))
                .Order(StringComparer.Ordinal)
                .Where(field => !field.StartsWith(".op_count_", StringComparison.Ordinal)));
        sessions.ForEach(session => session.Dispose());
    }

    [Fact, Trait("server", "Quoll")]
    public async Task Probes_find_the_text_that_they_look_for()
    {
        Assert.Equal("{\n  \"command\" : \"ruok\",\n  \"error\" : null\n}", await GetAsync(ServerKind.Quoll, "/commands/ruok"));
        Assert.Contains("\"error\" : \"Unknown", await GetAsync(ServerKind.Quoll, "/commands/nothing"), StringComparison.Ordinal);
        Assert.Equal("ok\n", await GetAsync(ServerKind.Quoll, "/livez"));
        Assert.Equal("ok\n", await GetAsync(ServerKind.Quoll, "/readyz"));
    }

    [Fact, Trait("server", "Quoll")]
    public async Task Prometheus_reads_the_same_numbers()
    {
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            $"metricsProvider.httpPort={port}", "metricsProvider.httpHost=127.0.0.1");
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await session.CreateAsync("/a", "x");

        var text = await _http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/metrics"), TestContext.Current.CancellationToken);

        Assert.All(text.TrimEnd('\n').Split('\n'), line => Assert.Matches(Metric(), line));
        Assert.Contains("\nznode_count 6\n", text, StringComparison.Ordinal);
        Assert.Contains("\nwrite_per_namespace_sum{key=\"a\"} 3\n", text, StringComparison.Ordinal);
        Assert.Matches("\nupdatelatency_count [1-9]", text);
        Assert.Matches("\nfsynctime{quantile=\"0.99\"} [0-9]+\n", text);
        using var monitor = JsonDocument.Parse(await GetAsync(ServerKind.Quoll, "/commands/monitor"));
        var numbers = monitor.RootElement.EnumerateObject().Where(field => field.Value.ValueKind == JsonValueKind.Number)
            .Where(field => !field.Name.EndsWith("_per_namespace", StringComparison.Ordinal))
            .Select(field => SummaryPart().Replace(field.Name, ""));
        Assert.All(numbers, name => Assert.Contains($"# TYPE {name} ", text, StringComparison.Ordinal));
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_snapshot_is_sent_to_the_superuser_only()
    {
        using var session = await RawSession.OpenAsync(_servers.Single(server => server.Kind == ServerKind.Quoll).EndPoint);
        await session.CreateAsync("/new", "x");
        using var refused = await GetSnapshotAsync("digest foo:bar");
        using var sent = await GetSnapshotAsync($"digest super:{ServerProcess.SuperPassword}");
        var file = await sent.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken);

        Assert.Equal((401, 403), ((int)(await GetSnapshotAsync(null)).StatusCode, (int)refused.StatusCode));
        Assert.Equal($"{file.Length}", sent.Headers.GetValues("snapshot_size").Single());
        Assert.StartsWith("0x", sent.Headers.GetValues("last_zxid").Single(), StringComparison.Ordinal);
        Assert.True(file.AsSpan().StartsWith("ZKSN"u8));
        Assert.True(file.AsSpan().IndexOf("/new"u8) > 0);
    }

    private Task<HttpResponseMessage> GetSnapshotAsync(string? authorization)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_ports[ServerKind.Quoll]}/commands/snapshot");
        if (authorization is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        return _http.SendAsync(request, TestContext.Current.CancellationToken);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_page_in_a_browser_cannot_read_through_a_name_of_its_own()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_ports[ServerKind.Quoll]}/commands/dump");
        request.Headers.Host = "evil.example";

        using var response = await _http.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(421, (int)response.StatusCode);
    }

    private Task<string> GetAsync(ServerKind kind, string path) =>
        _http.GetStringAsync(new Uri($"http://127.0.0.1:{_ports[kind]}{path}"), TestContext.Current.CancellationToken);

    private async Task<IEnumerable<string>> FieldsAsync(ServerKind kind, string command)
    {
        using var answer = JsonDocument.Parse(await GetAsync(kind, $"/commands/{command}"));
        return [.. FieldsOf(answer.RootElement, "").Distinct()];
    }

    private static IEnumerable<string> FieldsOf(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(field => FieldsOf(field.Value, $"{path}.{Generic(field.Name)}"))
            .Prepend($"{path}: object"),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(each => FieldsOf(each, $"{path}[]")).Prepend($"{path}: array"),
        JsonValueKind.True or JsonValueKind.False => [$"{path}: boolean"],
        _ => [$"{path}: {value.ValueKind}"],
    };

    // Session ids and times differ.
    private static string Generic(string name) => long.TryParse(name, CultureInfo.InvariantCulture, out _) ? "N" : name;

    private static IEnumerable<string> Names(string page) => [.. Link().Matches(page).Select(link => link.Groups[1].Value)];

    [GeneratedRegex(
        """^(# HELP [a-z_]+ .+|# TYPE [a-z_]+ (gauge|counter|summary)|"""
        + """[a-z_]+(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? ([0-9.]+|-1|NaN))$""")]
    private static partial Regex Metric();

    // The parts of a summary; the minimum, maximum and average of all requests and of all answers are numbers of their own.
    [GeneratedRegex("^(avg|min|max|cnt|sum|p[0-9]+)_(?!latency|file|client)")]
    private static partial Regex SummaryPart();

    [GeneratedRegex(">([a-z_]+)</a>")]
    private static partial Regex Link();
}
