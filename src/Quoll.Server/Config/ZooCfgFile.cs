using System.Text;
using System.Text.RegularExpressions;

namespace Quoll.Server.Config;

/// <summary>A setting as written in the file; the line is where its key begins, counted from 1.</summary>
internal readonly record struct ZooCfgEntry(string Key, string Value, int Line);

/// <summary>A place where the file cannot be read as properties.</summary>
internal readonly record struct ZooCfgFault(string Key, string Message, int Line);

/// <summary>
/// Reads a zoo.cfg in the syntax of java.util.Properties, without interpreting the keys. As in Java, the last value of a repeated key
/// counts; the earlier ones are in <see cref="Overridden"/>, for warnings.
/// </summary>
internal sealed partial record ZooCfgFile(
    IReadOnlyList<ZooCfgEntry> Entries,
    IReadOnlyList<ZooCfgEntry> Overridden,
    IReadOnlyList<ZooCfgFault> Faults)
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Only these: .NET also ends a line at a form feed, which is a blank in a properties file.</summary>
    private static readonly string[] LineEnds = ["\r\n", "\n", "\r"];

    public static ZooCfgFile Parse(ReadOnlySpan<byte> bytes)
    {
        var all = new List<ZooCfgEntry>();
        var faults = new List<ZooCfgFault>();
        foreach (var (text, line) in LogicalLines(Decode(bytes)))
            ReadEntry(text, line, all, faults);

        var last = new Dictionary<string, int>(StringComparer.Ordinal);
        for (var i = 0; i < all.Count; i++)
            last[all[i].Key] = i;

        return new ZooCfgFile(
            [.. all.Where((entry, i) => last[entry.Key] == i)],
            [.. all.Where((entry, i) => last[entry.Key] != i)],
            faults);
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

        try
        {
            return StrictUtf8.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return Encoding.Latin1.GetString(bytes);
        }
    }

    /// <summary>Joins continued lines; leaves out blank lines and comments. A comment cannot be continued.</summary>
    private static IEnumerable<(string Text, int Line)> LogicalLines(string text)
    {
        var joined = new StringBuilder();
        var first = 0;
        var number = 0;
        foreach (var natural in text.Split(LineEnds, StringSplitOptions.None))
        {
            number++;
            var line = natural.TrimStart(' ', '\t', '\f');
            if (joined.Length == 0 && (line.Length == 0 || line[0] is '#' or '!'))
            {
                first = 0;
                continue;
            }

            first = first == 0 ? number : first;
            var continues = EndsInOddBackslashes(line);
            joined.Append(continues ? line[..^1] : line);
            if (continues)
                continue;

            yield return (joined.ToString(), first);
            joined.Clear();
            first = 0;
        }

        if (first != 0)
            yield return (joined.ToString(), first);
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
            [_, 'u', _, ..] unicode => ((char)Convert.ToInt32(unicode[2..], 16)).ToString(),
            @"\t" => "\t",
            @"\n" => "\n",
            @"\r" => "\r",
            @"\f" => "\f",
            var itself => itself[1..],
        });
        return Escape().Matches(escaped).All(escape => escape.Value != @"\u");
    }

    [GeneratedRegex(@"(?<key>(?:\\.?|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(?<value>.*)", RegexOptions.Singleline)]
    private static partial Regex Entry();

    [GeneratedRegex(@"\\(?:u[0-9A-Fa-f]{4}|.?)", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
