namespace Quoll.Cli;

/// <summary>Wraps text, usually at 80 columns. A longer word stays whole, so that a path can be copied.</summary>
internal static class Paragraph
{
    private const int Columns = 80;

    /// <summary>The first line begins with <paramref name="lead"/>, and the others with as many spaces.</summary>
    public static IEnumerable<string> Wrap(string lead, string text, int columns = Columns)
    {
        var line = "";
        foreach (var word in text.Split(' '))
        {
            if (line.Length > 0 && lead.Length + line.Length + word.Length >= columns)
            {
                yield return lead + line;
                (lead, line) = (new string(' ', lead.Length), "");
            }

            line = line.Length == 0 ? word : $"{line} {word}";
        }

        if (line.Length > 0)
            yield return lead + line;
    }
}
