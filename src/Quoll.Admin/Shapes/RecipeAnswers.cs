using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Quoll.Admin.Shapes;

internal sealed record RecipesAnswer(bool More, IReadOnlyList<RecipeAnswer> Recipes)
{
    /// <summary>True if the server has no quorum.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Stale { get; init; }

    /// <summary>The number of ephemerals that are left out because the caller may not read them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Withheld { get; init; }
}

internal sealed record RecipeAnswer(
    string Path, string Kind, string? MadeBy, string By, int Count, IReadOnlyList<RecipeMember> Members)
{
    /// <summary>Null for services and groups.</summary>
    [AllowedValues("held", "stuck", "unknown")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? State { get; init; }

    /// <summary>The number of holders, listed or not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Holders { get; init; }

    /// <summary>The number of waiting contenders, listed or not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Waiting { get; init; }

    /// <summary>The path of the znode that blocks a stuck queue.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Blocker { get; init; }

    /// <summary>Sentences about what is stuck or not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; init; }
}

internal sealed record RecipeMember(
    string Node, bool Holds, long Since, string Session, string? Client, long? SilentMs, int? TimeoutMs, string? Says)
{
    /// <summary>The zxid that created the znode: the holder's fencing token.</summary>
    public required string Czxid { get; init; }

    /// <summary>The server of the client's connection; null if it is not known.</summary>
    public string? Server { get; init; }

    /// <summary>The znode's path, which is not always directly below that of the recipe.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Path { get; init; }

    /// <summary>Distinguishes a member that waits from one whose role is not known.</summary>
    [AllowedValues("holds", "waits", "unknown")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Role { get; init; }
}
