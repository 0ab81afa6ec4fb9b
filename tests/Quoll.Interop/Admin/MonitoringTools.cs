using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>Reads a server as Telegraf, Datadog and Zabbix do. Each of them stops at what it does not expect.</summary>
internal static partial class MonitoringTools
{
    /// <summary>The numbers of Zabbix' template for ZooKeeper.</summary>
    private static readonly string[] ZabbixNumbers =
    [
        "approximate_data_size", "avg_election_time", "avg_fsynctime", "avg_latency", "avg_snapshottime", "bytes_received_count",
        "cnt_election_time", "cnt_fsynctime", "cnt_snapshottime", "commit_count", "connection_drop_count", "connection_rejected",
        "connection_revalidate_count", "diff_count", "ephemerals_count", "global_sessions", "local_sessions", "looking_count",
        "max_file_descriptor_count", "max_latency", "min_latency", "num_alive_connections", "open_file_descriptor_count",
        "outstanding_requests", "packets_received", "packets_sent", "revalidate_count", "snap_count", "uptime", "watch_count",
        "znode_count",
    ];

    private static readonly string[] ZabbixClientNumbers =
        ["avg_latency", "max_latency", "min_latency", "outstanding_requests", "packets_received", "packets_sent"];

    /// <summary>The lines of <c>stat</c> after the list of clients, in the order in which Datadog takes them.</summary>
    private static readonly string[] DatadogLines =
        ["Latency min/avg/max", "Received", "Sent", "Connections", "Outstanding", "Zxid", "Mode", "Node count"];

    /// <summary>Checks that all three tools find what they look for, and the same state.</summary>
    /// <param name="server">The server, which a client uses.</param>
    /// <param name="adminPort">Its admin server's port.</param>
    public static async Task AssertReadableAsync(ServerProcess server, int adminPort)
    {
        var telegraf = ReadAsTelegraf(await server.AskAsync("mntr"));
        Assert.Equal("imok", await server.AskAsync("ruok"));
        var datadog = ReadAsDatadog(await server.AskAsync("stat"));

        Assert.Equal(telegraf["server_state"], datadog["Mode"]);
        Assert.True(long.Parse(telegraf["znode_count"], CultureInfo.InvariantCulture) >= 5);
        Assert.Equal(telegraf["server_state"], await ReadAsZabbixAsync(adminPort));
    }

    // One line of another form, and Telegraf reports nothing.
    private static Dictionary<string, string> ReadAsTelegraf(string answer) => answer.TrimEnd('\n').Split('\n').Select(line =>
    {
        var match = TelegrafLine().Match(line);
        Assert.True(match.Success, $"mntr has the line: {line}");
        return match.Groups;
    }).ToDictionary(groups => groups[1].Value, groups => groups[2].Value);

    private static Dictionary<string, string> ReadAsDatadog(string answer)
    {
        using var lines = new StringReader(answer);
        Assert.Matches("^Zookeeper version: 3[.][0-9]+[.][0-9]+-", lines.ReadLine());
        Assert.Equal("Clients:", lines.ReadLine());
        while (lines.ReadLine() is { Length: > 0 } client)
            Assert.StartsWith(" /", client, StringComparison.Ordinal);
        var values = new Dictionary<string, string>();
        foreach (var name in DatadogLines)
        {
            var parts = lines.ReadLine()!.Split(": ");
            Assert.Equal((2, name), (parts.Length, parts[0]));
            values[name] = parts[1];
        }

        Assert.All(values["Latency min/avg/max"].Split('/'), value => double.Parse(value, CultureInfo.InvariantCulture));
        Assert.Matches("^0x[0-9a-f]+$", values["Zxid"]);
        return values;
    }

    private static async Task<string> ReadAsZabbixAsync(int port)
    {
        using var http = new HttpClient();
        using var monitor = await GetAsync("monitor");
        using var connections = await GetAsync("connections");

        var numbers = monitor.RootElement;
        Assert.All(ZabbixNumbers, name => Assert.Equal((name, JsonValueKind.Number), (name, numbers.GetProperty(name).ValueKind)));
        Assert.Matches("^[0-9.]+", numbers.GetProperty("version").GetString());
        Assert.All(connections.RootElement.GetProperty("connections").EnumerateArray(), client =>
        {
            Assert.NotEmpty(client.GetProperty("remote_socket_address").GetString()!);
            Assert.All(ZabbixClientNumbers, name => Assert.Equal(JsonValueKind.Number, client.GetProperty(name).ValueKind));
        });
        return numbers.GetProperty("server_state").GetString()!;

        async Task<JsonDocument> GetAsync(string command) => JsonDocument.Parse(await http.GetStringAsync(
            new Uri($"http://127.0.0.1:{port}/commands/{command}"), TestContext.Current.CancellationToken));
    }

    [GeneratedRegex(@"^zk_([A-Za-z0-9_][A-Za-z0-9_.-]*)\s+([A-Za-z0-9_.-]+)")]
    private static partial Regex TelegrafLine();
}
