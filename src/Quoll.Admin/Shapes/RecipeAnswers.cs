namespace Quoll.Admin.Shapes;

internal sealed record RecipesAnswer(bool More, IReadOnlyList<RecipeAnswer> Recipes);

internal sealed record RecipeAnswer(
    string Path, string Kind, string? MadeBy, string By, int Count, IReadOnlyList<RecipeMember> Members);

internal sealed record RecipeMember(
    string Node, bool Holds, long Since, string Session, string? Client, long? SilentMs, int? TimeoutMs, string? Says)
{
    /// <summary>The zxid that created the znode: the holder's fencing token.</summary>
    public required string Czxid { get; init; }

    /// <summary>The server of the client's connection; null if it is not known.</summary>
    public string? Server { get; init; }
}
