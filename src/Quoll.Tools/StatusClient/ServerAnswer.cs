using System.Globalization;
using System.Text.Json.Serialization;

namespace Quoll.Tools.StatusClient;

/// <summary>The sum of the times for which requests waited for one reason.</summary>
internal sealed record WaitAnswer(string Reason, double Ms);

/// <summary>The role and the metrics of one server, as the HTTP API shows them.</summary>
internal sealed record ServerAnswer(string Name, long? Id, bool Self, ServerRole Role, string Why)
{
    /// <summary>False if the server could not be asked. Unless the leader knows it, its role is then silent.</summary>
    public bool IsAsked { get; init; } = true;

    /// <summary>The server has a role, and so is part of a quorum or connected to one.</summary>
    [JsonIgnore]
    public bool Serves => Role is not (ServerRole.None or ServerRole.Silent);

    /// <summary>Such as quoll-0.1.0, or 3.8.0 for Apache's server; empty if it is unknown.</summary>
    [JsonIgnore]
    public string Program => (Version ?? "").Split('-') switch
    {
        [_, "quoll", var own, ..] => $"quoll-{own}",
        var parts => parts[0],
    };

    /// <inheritdoc cref="AskedServer.Conflict"/>
    [JsonIgnore]
    public string? Conflict { get; init; }

    /// <summary>Null if the server has reported none.</summary>
    [JsonIgnore]
    public ServerFault? Fault { get; init; }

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

    /// <summary>A server's answer to <c>srvr</c>.</summary>
    public static ServerAnswer Of(AskedServer asked) =>
        new(asked.Server, null, false, asked.Role, WhySilent(asked))
        {
            IsAsked = asked.Health != ServerHealth.NeedsTls,
            Version = asked.Field("Zookeeper version").Split(',')[0],
            Zxid = asked.Field("Zxid"),
            Conflict = asked.Conflict,
            Fault = ServerFault.Of(asked.Health),
            Connections = Number(asked.Field("Connections")),
            Outstanding = Number(asked.Field("Outstanding")),
            Received = asked.Received,
            LatencyMs = Number(asked.Field("Latency min/avg/max").Split('/').ElementAtOrDefault(1)),
            Znodes = Number(asked.Field("Node count")),
        };

    public ServerAnswer With(MonitorNumbers known) => this with
    {
        Fault = Fault ?? ServerFault.In(known),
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

    private static string WhySilent(AskedServer asked) =>
        asked.Health == ServerHealth.NeedsTls ? $"it {asked.Mode}" : asked.Why;

    private static double? Number(string? text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
