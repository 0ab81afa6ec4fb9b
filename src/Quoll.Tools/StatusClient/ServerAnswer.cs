using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json.Serialization;

namespace Quoll.Tools.StatusClient;

/// <summary>The role and the metrics of one server, as the HTTP API shows them.</summary>
internal sealed record ServerAnswer(
    string Name, long? Id, bool Self,
    [property: AllowedValues("leader", "follower", "observer", "standalone", "none", "silent")] string Role,
    string Why)
{
    /// <summary>The server is silent only because this one does not know where to ask it.</summary>
    [JsonIgnore]
    public bool IsNotAsked { get; init; }

    /// <inheritdoc cref="AskedServer.Conflict"/>
    [JsonIgnore]
    public string? Conflict { get; init; }

    /// <summary>Sessions that have expired in the last minute.</summary>
    [JsonIgnore]
    public double EndedSessions { get; init; }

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

    /// <summary>A server's answer to <c>srvr</c>.</summary>
    public static ServerAnswer Of(AskedServer asked, long? id) =>
        new(asked.Server, id, false, !asked.Answers ? "silent" : asked.Serves ? asked.Mode : "none", asked.Why)
        {
            Version = asked.Field("Zookeeper version").Split(',')[0],
            Zxid = asked.Field("Zxid"),
            Conflict = asked.Conflict,
            Connections = Number(asked.Field("Connections")),
            Outstanding = Number(asked.Field("Outstanding")),
            Received = asked.Received,
            LatencyMs = Number(asked.Field("Latency min/avg/max").Split('/').ElementAtOrDefault(1)),
            Znodes = Number(asked.Field("Node count")),
        };

    private static double? Number(string? text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
