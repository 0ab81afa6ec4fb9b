namespace Quoll.Tests.Docs;

/// <summary>
/// Compares the parts of a reference page that lie between markers with what the code says. To update the pages, run
/// the tests with <c>QUOLL_ACCEPT_DOCS=1</c> and commit them.
/// </summary>
internal static class GeneratedTables
{
    private const string AcceptVariable = "QUOLL_ACCEPT_DOCS";

    public static void Check(string page, params IEnumerable<(string Name, string Text)> parts)
    {
        var expected = Read(page);
        foreach (var (name, text) in parts)
        {
            var (begin, end) = ($"<!-- generated: {name} -->\n", $"<!-- end of {name} -->");
            var pieces = expected.Split([begin, end], StringSplitOptions.None);
            Assert.True(pieces.Length == 3, $"{page} needs these lines once:\n{begin}{end}");
            expected = pieces[0] + begin + text + end + pieces[2];
        }

        CheckFile(page, expected);
    }

    public static void CheckFile(string name, string expected)
    {
        if (Environment.GetEnvironmentVariable(AcceptVariable) == "1")
            File.WriteAllText(PathOf(name), expected);
        else
            Assert.True(expected == Read(name), $"{name} is out of date. Run this test with {AcceptVariable}=1.");
    }

    public static string Table(string[] head, IEnumerable<string[]> rows) =>
        $"{Row(head)}|{string.Concat(head.Select(_ => "---|"))}\n{string.Concat(rows.Select(Row))}";

    /// <summary>Writes names as code, separated by commas.</summary>
    public static string Code(params IEnumerable<string> names) => string.Join(", ", names.Select(name => $"`{name}`"));

    private static string PathOf(string name) => Repository.FullPath($"docs/reference/{name}");

    private static string Read(string name) => File.ReadAllText(PathOf(name)).ReplaceLineEndings("\n");

    private static string Row(string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|", StringComparison.Ordinal)))} |\n";
}
