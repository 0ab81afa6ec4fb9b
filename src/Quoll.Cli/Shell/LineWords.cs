namespace Quoll.Cli.Shell;

/// <summary>
/// Splits a line into words, as zkCli does. Quotes around a whole word keep its spaces, and are removed. All else remains as typed,
/// including backslashes, and quotes inside a word.
/// </summary>
internal static class LineWords
{
    /// <exception cref="UsageException">A quote is not closed.</exception>
    public static IReadOnlyList<string> Split(string line)
    {
        var words = new List<string>();
        for (var at = 0; at < line.Length; at++)
        {
            if (IsSeparator(line[at]))
                continue;
            var isQuoted = line[at] is '\'' or '"';
            var end = isQuoted ? EndOfQuote(line, at) : EndOfWord(line, at);
            words.Add(isQuoted ? line[(at + 1)..end] : line[at..end]);
            at = end;
        }

        return words;
    }

    // Other spaces, such as U+00A0 and U+3000, are valid in paths and data. Splitting there would name another znode.
    private static bool IsSeparator(char character) => char.IsAscii(character) && char.IsWhiteSpace(character);

    private static int EndOfWord(string line, int start)
    {
        var end = start;
        while (end < line.Length && !IsSeparator(line[end]))
            end++;
        return end;
    }

    // A quote inside the word, as JSON has them, does not end it.
    private static int EndOfQuote(string line, int start)
    {
        for (var end = start + 1; end < line.Length; end++)
        {
            if (line[end] == line[start] && (end + 1 == line.Length || IsSeparator(line[end + 1])))
                return end;
        }

        throw new UsageException($"Missing closing quote ({line[start]}).");
    }
}
