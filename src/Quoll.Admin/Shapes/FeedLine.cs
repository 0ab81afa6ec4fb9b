using System.Text.Json.Serialization;

namespace Quoll.Admin.Shapes;

/// <summary>A line of the feed of changes. A reader that has it continues after its zxid.</summary>
internal sealed record FeedLine(string Type, string Zxid)
{
    public const string Transaction = "transaction", Progress = "progress", End = "end", Failure = "error";

    public long? At { get; init; }

    public string? Session { get; init; }

    public IReadOnlyList<FeedChange>? Changes { get; init; }

    /// <summary>The changes since the previous line that are not shown.</summary>
    public long Withheld { get; init; }

    public Fault? Error { get; init; }
}

/// <summary>A change of one znode. It has data only if the caller may read that.</summary>
internal sealed record FeedChange(string Kind, string Path)
{
    public int? Version { get; init; }

    public bool Ephemeral { get; init; }

    public byte[]? Data { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(FeedLine))]
internal sealed partial class FeedJson : JsonSerializerContext;
