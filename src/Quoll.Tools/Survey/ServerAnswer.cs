using System.Globalization;
using System.Text.Json.Serialization;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>The role and the metrics of one server, as the JSON of the HTTP API and of <c>view self</c>.</summary>
internal sealed record ServerAnswer(string Name, long? Id, bool Self, ServerRole Role, string Why)
{
    /// <summary>False if the server could not be asked. Unless the leader knows it, its role is then silent.</summary>
    public bool IsAsked { get; init; } = true;

    public string? Version { get; init; }
    public string? Zxid { get; init; }
    public double? Connections { get; init; }
    public double? Outstanding { get; init; }
    public double? Received { get; init; }
    public double? LatencyMs { get; init; }
    public double? SyncMs { get; init; }
    public double? UptimeMs { get; init; }
    public double? Znodes { get; init; }
    public double? DataBytes { get; init; }
    public double? Watches { get; init; }
    public double? Sessions { get; init; }
    public double? DiskFreeBytes { get; init; }
    public double? DiskSizeBytes { get; init; }
    public double? LeadsForMs { get; init; }

    /// <summary>Resident memory.</summary>
    public double? MemoryBytes { get; init; }

    public double? TreeBytes { get; init; }

    public double? TreeLimitBytes { get; init; }

    /// <summary>The waits of the last minute, the longest first. Null if the server does not report them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<WaitAnswer>? Waits { get; init; }

    /// <summary>For a server without a report: the numbers of <c>mntr</c>, or else those of <c>srvr</c>.</summary>
    public static ServerAnswer FromWords(SurveyedServer server)
    {
        var answer = new ServerAnswer(server.Name, server.Id, false, server.Role, server.Why)
        {
            IsAsked = server.IsAsked,
            Version = server.Version,
            Zxid = server.Field("Zxid"),
            Connections = Number(server.Field("Connections")),
            Outstanding = Number(server.Field("Outstanding")),
            Received = Number(server.Field("Received")),
            LatencyMs = Number(server.Field("Latency min/avg/max").Split('/').ElementAtOrDefault(1)),
            Znodes = Number(server.Field("Node count")),
        };
        return server.Numbers is { } numbers ? answer.With(numbers) : answer;
    }

    public ServerAnswer With(MonitorNumbers known) => this with
    {
        Connections = known["zk_num_alive_connections"],
        Outstanding = known["zk_outstanding_requests"],
        Received = known["zk_packets_received"],
        LatencyMs = known["zk_avg_latency"],
        SyncMs = known["zk_cnt_fsynctime"] > 0 ? known["zk_avg_fsynctime"] : null,
        UptimeMs = known["zk_uptime"],
        Znodes = known["zk_znode_count"],
        DataBytes = known["zk_approximate_data_size"],
        Watches = known["zk_watch_count"],
        Sessions = known["zk_global_sessions"],
        DiskFreeBytes = known["zk_disk_free_bytes"],
        DiskSizeBytes = known["zk_disk_size_bytes"],
        LeadsForMs = known["zk_leader_uptime"],
        TreeBytes = known["zk_tree_size_bytes"],
        TreeLimitBytes = known["zk_tree_size_limit_bytes"],
    };

    private static double? Number(string? text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
