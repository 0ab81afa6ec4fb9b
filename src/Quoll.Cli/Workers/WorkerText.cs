namespace Quoll.Cli;

/// <summary>The output that <c>queue</c>, <c>partitions</c> and <c>services</c> share.</summary>
internal static class WorkerText
{
    /// <summary>Programs choose their ids and errors. A line break in one must not begin a row of its own.</summary>
    public static string Cell(string? text) => string.IsNullOrEmpty(text) ? "-" : text.ReplaceLineEndings(" ");

    public static string Cell(DateTimeOffset? time) => time is null ? "-" : $"{time:u}";

    /// <summary>Formats a table; empty if it has no rows.</summary>
    public static string Table(string[] heads, IReadOnlyList<string[]> rows) =>
        rows.Count == 0 ? "" : string.Join('\n', TextTable.Write(heads, rows));

    public static string Paragraphs(params string[] texts) => string.Join("\n\n", texts.Where(text => text.Length > 0));

    /// <summary>Writes each alert to standard error, and sets the exit code to 1 if there is one.</summary>
    public static void Alert(Invocation invocation, string path, IEnumerable<(string Name, string Text)> reasons)
    {
        foreach (var reason in reasons)
        {
            invocation.Console.Error($"{path}: {Cell(reason.Text).TrimEnd()}");
            invocation.ExitCode = ExitCode.Refused;
        }
    }
}
