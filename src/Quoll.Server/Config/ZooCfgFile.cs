using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Quoll.Server.Config;

/// <summary>A setting as written in the file; the line is where its key begins, counted from 1.</summary>
internal readonly record struct ZooCfgEntry(string Key, string Value, int Line);

/// <summary>A place where the file cannot be read as properties.</summary>
internal readonly record struct ZooCfgFault(string Key, string Message, int Line);

/// <summary>Reads a zoo.cfg in the syntax of java.util.Properties. A repeated key has several entries.</summary>
internal sealed partial record ZooCfgFile(IReadOnlyList<ZooCfgEntry> Entries, IReadOnlyList<ZooCfgFault> Faults)
{
    /// <summary>Only these: .NET also ends a line at a form feed, which is a blank in a properties file.</summary>
    private static readonly string[] LineEnds = ["\r\n", "\n", "\r"];

    public static ZooCfgFile Parse(ReadOnlySpan<byte> bytes)
    {
        var all = new List<ZooCfgEntry>();
        var faults = new List<ZooCfgFault>();
        foreach (var (text, line) in LogicalLines(Decode(bytes)))
            ReadEntry(text, line, all, faults);
        return new ZooCfgFile(all, faults);
    }

    /// <summary>Java reads Latin-1, but most files are UTF-8. Latin-1 text with accents is practically never valid UTF-8.</summary>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.StartsWith((ReadOnlySpan<byte>)[0xEF, 0xBB, 0xBF]))
            bytes = bytes[3..];

        // UTF-16, as Notepad and PowerShell may save a file.
        if (bytes is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
            return (bytes[0] == 0xFF ? Encoding.Unicode : Encoding.BigEndianUnicode).GetString(bytes[2..]);
        if (bytes is [0, not 0, ..] or [not 0, 0, ..])
            return (bytes[0] == 0 ? Encoding.BigEndianUnicode : Encoding.Unicode).GetString(bytes);

        return (Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes);
    }

    /// <summary>Joins continued lines; leaves out blank lines and comments. A comment cannot be continued.</summary>
    private static IEnumerable<(string Text, int Line)> LogicalLines(string text)
    {
        var joined = new StringBuilder();
        var first = 0;

        // The added line ends a continuation at the end of the file.
        foreach (var (index, natural) in text.Split(LineEnds, StringSplitOptions.None).Append("").Index())
        {
            var line = natural.TrimStart(' ', '\t', '\f');
            if (joined.Length == 0 && line is "" or ['#' or '!', ..])
                continue;
            first = joined.Length == 0 ? index + 1 : first;
            var continues = EndsInOddBackslashes(line);
            joined.Append(continues ? line[..^1] : line);
            if (continues)
                continue;

            yield return (joined.ToString(), first);
            joined.Clear();
        }
    }

    private static bool EndsInOddBackslashes(string line) => (line.Length - line.TrimEnd('\\').Length) % 2 == 1;

    private static void ReadEntry(string text, int line, List<ZooCfgEntry> entries, List<ZooCfgFault> faults)
    {
        var parts = Entry().Match(text);

        // ZooKeeper trims what Java has read, so an escaped blank at an end does not count.
        var keyRead = TryUnescape(parts.Groups["key"].Value, out var key);
        if (keyRead & TryUnescape(parts.Groups["value"].Value, out var value))
            entries.Add(new ZooCfgEntry(key.Trim(), value.Trim(), line));
        else
            faults.Add(new ZooCfgFault(key.Trim(), @"\u must be followed by four hexadecimal digits (a backslash is written \\)", line));
    }

    private static bool TryUnescape(string escaped, out string text)
    {
        text = Escape().Replace(escaped, escape => escape.Value switch
        {
            [_, 'u', _, ..] or [_, 't' or 'n' or 'r' or 'f'] => Regex.Unescape(escape.Value),
            var itself => itself[1..],
        });
        return Escape().Matches(escaped).All(escape => escape.Value != @"\u");
    }

    [GeneratedRegex(@"(?<key>(?:\\.?|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(?<value>.*)", RegexOptions.Singleline)]
    private static partial Regex Entry();

    [GeneratedRegex(@"\\(?:u[0-9A-Fa-f]{4}|.?)", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
