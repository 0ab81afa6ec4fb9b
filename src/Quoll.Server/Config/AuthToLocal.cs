using System.Globalization;
using System.Text.RegularExpressions;

namespace Quoll.Server.Config;

/// <summary>
/// Rules that shorten Kerberos names, in the syntax of Hadoop and Apache's server: <c>RULE:[parts:format](pattern)s/from/to/g</c>, or
/// <c>DEFAULT</c>, which removes the default realm.
/// </summary>
internal sealed partial class AuthToLocal
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private List<Rule> _rules = [];

    public static AuthToLocal Default { get; } = Parse("DEFAULT")!;

    /// <summary>Reads the rules; null if they are malformed.</summary>
    public static AuthToLocal? Parse(string text)
    {
        var matches = Syntax().Matches(text);
        var rules = matches.Select(Rule.Of).OfType<Rule>().ToList();
        var isWhole = rules.Count == matches.Count && matches.Sum(match => match.Length) == text.TrimEnd().Length;
        return isWhole ? new AuthToLocal { _rules = rules } : null;
    }

    /// <summary>The short name by the first rule that fits; null if none does, or if the result still has a host or a realm.</summary>
    /// <param name="parts">The realm, the name, and the host if there is one.</param>
    /// <param name="defaultRealm">The realm that <c>DEFAULT</c> removes.</param>
    /// <exception cref="RegexMatchTimeoutException">A pattern takes too long.</exception>
    public string? Shorten(string[] parts, string defaultRealm)
    {
        var name = _rules.Select(rule => rule.Apply(parts, defaultRealm)).FirstOrDefault(name => name is not null);
        return name.AsSpan().ContainsAny('/', '@') ? null : name;
    }

    [GeneratedRegex(
        @"\G\s*(?:DEFAULT|RULE:\[(?<parts>\d+):(?<format>[^\]]*)\](?:\((?<pattern>[^)]*)\))?(?:s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?)",
        RegexOptions.CultureInvariant)]
    private static partial Regex Syntax();

    [GeneratedRegex(@"\$(?<number>\d*)", RegexOptions.CultureInvariant)]
    private static partial Regex Parameter();

    private sealed record Rule(int Parts, string Format, Regex? Pattern, Regex? From, string To, bool All)
    {
        /// <summary>Null if the rule has an invalid pattern, or names a part that does not exist.</summary>
        public static Rule? Of(Match match)
        {
            if (!match.Groups["parts"].Success)
                return new Rule(0, "", null, null, "", All: false);
            if (!int.TryParse(match.Groups["parts"].Value, CultureInfo.InvariantCulture, out var parts))
                return null;
            var format = match.Groups["format"].Value;
            var isGood = Parameter().Matches(format).All(parameter =>
                int.TryParse(parameter.Groups["number"].Value, CultureInfo.InvariantCulture, out var number) && number <= parts);
            try
            {
                return !isGood ? null : new Rule(
                    parts, format, New(match.Groups["pattern"], @"\A(?:", @")\z"), New(match.Groups["from"], "", ""),
                    JavaPatterns.Replacement(match.Groups["to"].Value), match.Groups["all"].Success);
            }
            catch (ArgumentException)
            {
                return null;
            }
        }

        public string? Apply(string[] parts, string defaultRealm)
        {
            if (Parts == 0)
                return parts[0] == defaultRealm ? parts[1] : null;
            if (parts.Length - 1 != Parts)
                return null;
            var name = Parameter().Replace(
                Format, parameter => parts[int.Parse(parameter.Groups["number"].Value, CultureInfo.InvariantCulture)]);
            if (Pattern?.IsMatch(name) == false)
                return null;
            return From?.Replace(name, To, All ? -1 : 1) ?? name;
        }

        private static Regex? New(Group pattern, string before, string after) =>
            pattern.Success ? new(before + JavaPatterns.Pattern(pattern.Value) + after, RegexOptions.CultureInvariant, Timeout) : null;
    }
}
