using System.Text;
using System.Text.RegularExpressions;

namespace Quoll.Server.Config;

/// <summary>Translates Java's regular expressions to .NET's, where the two differ.</summary>
internal static partial class JavaPatterns
{
    /// <summary>In Java, these classes have only characters of ASCII.</summary>
    private static readonly Dictionary<string, string> Classes = new(StringComparer.Ordinal)
    {
        [@"\d"] = "0-9",
        [@"\w"] = "a-zA-Z0-9_",
        [@"\s"] = @" \t-\r",
        [@"\h"] = @"\t\p{Zs}",
        [@"\p{Lower}"] = "a-z",
        [@"\p{Upper}"] = "A-Z",
        [@"\p{Alpha}"] = "a-zA-Z",
        [@"\p{Digit}"] = "0-9",
        [@"\p{Alnum}"] = "a-zA-Z0-9",
        [@"\p{XDigit}"] = "0-9a-fA-F",
        [@"\p{Punct}"] = @"!-/:-@\[-`{-~",
        [@"\p{Graph}"] = "!-~",
        [@"\p{Print}"] = " -~",
        [@"\p{Blank}"] = @" \t",
        [@"\p{Space}"] = @" \t-\r",
        [@"\p{ASCII}"] = @"\x00-\x7f",
    };

    /// <exception cref="ArgumentException">The pattern has a class within a class, which .NET would read differently.</exception>
    public static string Pattern(string java)
    {
        var (pattern, groups) = (new StringBuilder(), new Stack<int>());
        var (atom, isInClass) = (0, false);
        foreach (var token in Token().Matches(Quoted().Replace(java, Unquote)).Select(match => match.Value))
        {
            if (isInClass)
            {
                if (token is "[" or "&&")
                    throw new ArgumentException("Nested character classes are not supported.", nameof(java));
                isInClass = token != "]";
                pattern.Append(Translate(token, isInClass: true));
            }
            else if (token is ['*' or '+' or '?' or '{', .., '+'])
                pattern.Insert(atom, "(?>").Append(token[..^1]).Append(')');
            else
            {
                atom = token == ")" && groups.TryPop(out var start) ? start : pattern.Length;
                if (token == "(")
                    groups.Push(atom);
                isInClass = token == "[";
                pattern.Append(Translate(token, isInClass: false));
            }
        }

        return pattern.ToString();
    }

    /// <summary>In Java's replacements, a backslash quotes the next character.</summary>
    public static string Replacement(string java) =>
        Escape().Replace(java, escape => escape.Value == @"\$" ? "$$" : escape.Value[1..]);

    private static string Unquote(Match match) =>
        match.Groups["text"] is { Success: true } text ? string.Concat(text.Value.Select(Code)) : match.Value;

    private static string Code(char character) => $@"\u{(int)character:x4}";

    private static string Translate(string token, bool isInClass)
    {
        if (Classes.TryGetValue(token, out var members))
            return isInClass ? members : $"[{members}]";
        if (!isInClass && token is ['\\', 'D' or 'W' or 'S' or 'H' or 'P', ..]
            && Classes.TryGetValue($@"\{char.ToLowerInvariant(token[1])}{token[2..]}", out members))
            return $"[^{members}]";
        return token is ['\\', var quoted] && !char.IsAsciiLetterOrDigit(quoted) ? Code(quoted) : token;
    }

    [GeneratedRegex(@"\\Q(?<text>.*?)(?:\\E|\z)|\\.", RegexOptions.Singleline)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\\[pP]\{\w+\}|\\u[0-9a-fA-F]{4}|\\x[0-9a-fA-F]{2}|\\.|(?:[*+?]|\{[0-9,]+\})\+|&&|.", RegexOptions.Singleline)]
    private static partial Regex Token();

    [GeneratedRegex(@"\\.", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
