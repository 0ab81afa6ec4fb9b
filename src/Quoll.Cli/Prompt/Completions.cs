using System.CommandLine;

namespace Quoll.Cli;

/// <summary>Completes the last word of a command line, for the prompt and for other shells.</summary>
internal static class Completions
{
    /// <param name="root">The commands.</param>
    /// <param name="shell">Lists the znodes.</param>
    /// <param name="words">The words up to the cursor, without quotes. The last one may be empty.</param>
    public static List<CompletedWord> Of(Command root, ShellContext shell, IReadOnlyList<string> words)
    {
        // The parser completes only a line of text, in which it knows no escapes. So it sees the last word only up to
        // a space or a quote, and PathCompletion gets the whole word separately.
        var word = words[^1];
        var earlier = words.SkipLast(1).Select(each => $"\"{each.Replace("\"", "", StringComparison.Ordinal)}\"");
        var stem = string.Concat(word.TakeWhile(letter => letter != '"' && !char.IsWhiteSpace(letter)));
        var line = string.Join(' ', earlier.Append(stem));
        shell.WordToComplete = word;
        var parsed = root.Parse(line, new ParserConfiguration { ResponseFileTokenReplacer = null });
        return
        [
            .. parsed.GetCompletions(line.Length)
                .Select(item => new CompletedWord(item.Label, item.Detail == PathCompletion.Detail))
                .Where(found => found.Text.StartsWith(word, StringComparison.Ordinal) && !IsHelpAlias(found))
                .Where(found => !found.Text.Any(char.IsControl))
                .Distinct().OrderBy(found => found.Text, StringComparer.Ordinal),
        ];
    }

    private static bool IsHelpAlias(CompletedWord found) => found is { IsPath: false, Text: "/?" or "/h" };
}
