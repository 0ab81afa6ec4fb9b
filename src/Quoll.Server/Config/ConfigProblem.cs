namespace Quoll.Server.Config;

/// <summary>An error or a warning. The file is null for a <c>--set</c>; the line is null if the problem concerns no single line.</summary>
internal sealed record ConfigProblem(string Message, string? Key, string? File, int? Line)
{
    /// <summary>The data or log directory whose state causes the problem; null for other problems.</summary>
    public string? Directory { get; init; }

    public override string ToString() => (File, Line) switch
    {
        ({ } file, { } line) => $"{file}, line {line}: {Message}",
        ({ } file, null) => $"{file}: {Message}",
        (null, _) => Message,
    };
}
