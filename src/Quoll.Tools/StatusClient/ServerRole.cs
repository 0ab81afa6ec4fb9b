using System.Text.Json.Serialization;

namespace Quoll.Tools.StatusClient;

/// <summary>A server's role. The names in JSON are part of the HTTP API, and other versions read them.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ServerRole>))]
internal enum ServerRole
{
    [JsonStringEnumMemberName("leader")]
    Leader,

    [JsonStringEnumMemberName("follower")]
    Follower,

    [JsonStringEnumMemberName("observer")]
    Observer,

    [JsonStringEnumMemberName("standalone")]
    Standalone,

    /// <summary>The server runs without a quorum. It may serve read-only clients.</summary>
    [JsonStringEnumMemberName("none")]
    None,

    /// <summary>The server has not reported its role.</summary>
    [JsonStringEnumMemberName("silent")]
    Silent,
}
