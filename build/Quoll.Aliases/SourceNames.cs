using System.Text.RegularExpressions;

namespace Quoll.Aliases;

/// <summary>
/// The names that a file of C# imports, declares and uses. MSBuild has no parser for C#, so this reads only words and
/// braces. <see cref="HiddenNameAnalyzer"/> reports a name that it misses.
/// </summary>
internal sealed class SourceNames
{
    private const string Block = "?";

    private static readonly Regex NotCode = new(
        """"
        //.* | /\*[\s\S]*?\*/ | ^[ \t]*\#.* | '(\\.|[^'\\])'
        | \$*(?<quotes>"{3,})[\s\S]*?\k<quotes> | (\$?@|@\$)"([^"]|"")*" | \$?"(\\.|[^"\\\n])*"
        """",
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Multiline);

    private static readonly Regex Token = new(
        """
        (?<global>global\s+)? using\s+ (static\s+)? (\w+::)? (?<import>[\w.]+) \s*;
        | using\s+ (?<alias>\w+) \s*=
        | namespace\s+ (?<scope>(?<root>\w+)[\w.]*) \s* (?<opens>[;{])
        | ((class|struct|interface|enum|record)\s+)+ (?!where\b) (?<scope>\w+<?)
        | (?<member>\w+) (?=\s*[=;{(,}]) | \w+ | (?<opens>\{) | [;}]
        """,
        RegexOptions.IgnorePatternWhitespace);

    private readonly Stack<string> _scopes = new([""]);
    private string _next = Block;

    public SourceNames(string text, string[] names)
    {
        foreach (Match token in Token.Matches(NotCode.Replace(text, " ")))
            Take(token);

        // Interpolated strings contain code. A name before "=" or "{ get" is not that of a type.
        var code = NotCode.Replace(text, found => found.Value.TrimStart('@')[0] == '$' ? found.Value : " ");
        var use = $@"(?<![^.]\.)\b({string.Join("|", names)})\b(?!\s*(?:=[^=>]|\{{\s*get\b))(?:\s*\.\s*(\w+))?";
        foreach (Match found in Regex.Matches(code, use))
            Uses.Add((found.Groups[1].Value, found.Groups[2].Value));
    }

    public List<string> Imports { get; } = [];

    public List<string> GlobalImports { get; } = [];

    public List<string> Aliases { get; } = [];

    /// <summary>The full names of types, of their members, and of the outermost namespaces.</summary>
    public HashSet<string> Declared { get; } = [];

    /// <summary>The given names where they have no qualifier, each with the member after it or an empty one.</summary>
    public HashSet<(string Name, string Member)> Uses { get; } = [];

    private bool IsAtTop => _scopes.Count == 1;

    private void Take(Match token)
    {
        // Directives inside a namespace beat a global alias.
        if (IsAtTop && Part("import") is { } import)
            (Part("global") is null ? Imports : GlobalImports).Add(import);
        if (IsAtTop && Part("alias") is { } alias)
            Aliases.Add(alias);
        if (IsAtTop && Part("root") is { } root)
            Declared.Add(root);
        if (Part("scope") is { } scope)
        {
            _next = AliasRule.Join(_scopes.Peek(), scope);
            if (Part("root") is null)
                Declared.Add(_next);
        }

        // The parameters of a record are not members of the scope around it.
        if (!IsAtTop && _next == Block && Part("member") is { } member)
            Declared.Add(AliasRule.Join(_scopes.Peek(), member));
        if (Part("opens") is not null)
            _scopes.Push(_next);
        if (Part("opens") is not null || token.Value == ";")
            _next = Block;
        if (token.Value == "}" && !IsAtTop)
            _scopes.Pop();

        string? Part(string name) => token.Groups[name] is { Success: true } part ? part.Value : null;
    }
}
