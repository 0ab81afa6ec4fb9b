namespace Quoll.Cli;

/// <summary>
/// Splits a line into words, as zkCli does. Quotes around a whole word keep its spaces, and are removed. All else remains as typed,
/// including backslashes, and quotes inside a word.
/// </summary>
internal static class LineWords
{
    /// <exception cref="UsageException">A quote is not closed.</exception>
    public static IReadOnlyList<string> Split(string line)
    {
        var words = Find(line);
        return words is [.., { IsClosed: false } last]
            ? throw new UsageException($"Missing closing quote ({line[last.Start]}).")
            : [.. words.Select(word => word.Text)];
    }

    /// <summary>Splits a line up to the cursor. The last word is the one to complete, and may be empty.</summary>
    /// <returns>The words, and the position of the last one.</returns>
    public static (List<string> Words, int Start) SplitTyped(string line)
    {
        var found = Find(line);
        var words = found.ConvertAll(word => word.Text);
        if (found is not [.., var last] || (last.IsClosed && IsSeparator(line[^1])))
            return ([.. words, ""], line.Length);

        // The user has continued a path behind its closing quote, as in '/a b'/c.
        if (!last.IsClosed && last.Text.LastIndexOf(line[last.Start]) is >= 0 and var quote)
            words[^1] = last.Text.Remove(quote, 1);
        return (words, last.Start);
    }

    /// <summary>Returns the text that <see cref="Split"/> reads as this word; null if there is none.</summary>
    public static string? Quote(string word) =>
        new[] { word, $"'{word}'", $"\"{word}\"" }
            .FirstOrDefault(text => Find(text) is [{ IsClosed: true } only] && only.Text == word);

    private static List<(string Text, int Start, bool IsClosed)> Find(string line)
    {
        var words = new List<(string, int, bool)>();
        for (var at = 0; at < line.Length; at++)
        {
            if (IsSeparator(line[at]))
                continue;
            var isQuoted = line[at] is '\'' or '"';
            var end = isQuoted ? EndOfQuote(line, at) : EndOfWord(line, at);
            words.Add(isQuoted ? (line[(at + 1)..end], at, end < line.Length) : (line[at..end], at, true));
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

        return line.Length;
    }
}
