using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Protocol.Records;

namespace Quoll.Cli;

/// <summary>Results as JSON, each on one line.</summary>
internal static class JsonAnswer
{
    // Text in all languages remains readable. This is safe because the JSON is never embedded in HTML.
    private static readonly JsonSerializerOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Write(JsonNode? value) => value?.ToJsonString(Options) ?? "null";

    public static JsonArray Array<T>(IEnumerable<T> items, Func<T, JsonNode?> convert) => new([.. items.Select(convert)]);

    public static JsonArray Array(IEnumerable<string> texts) => Array(texts, text => text);

    /// <summary>Converts named texts to an object.</summary>
    public static JsonObject Fields(IEnumerable<KeyValuePair<string, string>> fields) =>
        new(fields.Select(field => KeyValuePair.Create(field.Key, (JsonNode?)field.Value)));

    /// <summary>A znode's data as a member: by default as text if it is UTF-8, and else as base64; null if there is none.</summary>
    public static KeyValuePair<string, JsonNode?> Data(byte[]? data, ByteFormat format)
    {
        if (data is null)
            return new("data", null);
        var name = format switch
        {
            ByteFormat.Hex => "hex",
            ByteFormat.Base64 => "base64",
            _ => ZnodeBytes.IsText(data) ? "data" : "base64",
        };
        return new(name, ZnodeBytes.Write(data, name == "base64" ? ByteFormat.Base64 : format));
    }

    /// <summary>A stat as a member.</summary>
    public static KeyValuePair<string, JsonNode?> Stat(Stat stat) => new("stat", new JsonObject
    {
        ["czxid"] = stat.Czxid,
        ["mzxid"] = stat.Mzxid,
        ["pzxid"] = stat.Pzxid,
        ["ctime"] = StatText.Utc(stat.Ctime),
        ["mtime"] = StatText.Utc(stat.Mtime),
        ["version"] = stat.Version,
        ["cversion"] = stat.Cversion,
        ["aversion"] = stat.Aversion,
        ["ephemeralOwner"] = $"0x{stat.EphemeralOwner:x}",
        ["dataLength"] = stat.DataLength,
        ["numChildren"] = stat.NumChildren,
    });
}
