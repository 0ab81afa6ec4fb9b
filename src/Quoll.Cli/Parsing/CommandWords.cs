using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary>Prepares the words of a command line for the parser, and explains its errors.</summary>
internal static class CommandWords
{
    private static readonly string[] Flags = ["--yes", "-y"];
    private static readonly string[] WithValue =
        ["--server", "-server", "--timeout", "--auth", "--client-configuration", "--output", "-o", "--bytes"];

    /// <summary>
    /// Moves options before the command behind it, where the parser expects them, and turns <c>help</c> and <c>version</c> into options.
    /// </summary>
    public static string[] InOrder(string[] words)
    {
        var first = 0;
        while (first < words.Length && (Flags.Contains(words[first]) || IsWithValue(words[first])))
            first += WithValue.Contains(words[first]) ? 2 : 1;
        if (first >= words.Length)
            return words;
        var (options, rest) = (words[..first], words[first..]);
        return rest switch
        {
            ["help"] => ["--help"],
            ["help", var command, ..] => [command, "--help"],
            ["version"] => ["--version"],
            _ when rest[0].StartsWith('-') => words,
            _ => [rest[0], .. options, .. rest[1..]],
        };
    }

    /// <summary>Describes a mistake for which the parser has no clear message; null if there is none.</summary>
    public static string? Mistake(ParseResult parsed)
    {
        if (WordForCommand(parsed) is { } unknown)
            return UnknownCommand.Explain(unknown, parsed.RootCommandResult.Command);
        foreach (var error in parsed.Errors)
        {
            if (error.SymbolResult is OptionResult { Tokens: [var value, ..] } result && IsOfType(error))
                return $"{result.Option.Name} {value.Value}: expected {Expected(result.Option.ValueType, result.Option.HelpName)}.";
            if (error.SymbolResult is ArgumentResult { Tokens: [var word, ..] } argument && IsOfType(error))
                return $"{argument.Argument.Name} {word.Value}: expected {Expected(argument.Argument.ValueType, null)}.";
        }

        // The parser takes an unknown option for an argument, and would then blame the next word.
        if (parsed is { Action: ParseErrorAction, UnmatchedTokens.Count: > 0 })
            return Unknown(parsed, word => word is ['-', not (>= '0' and <= '9'), ..]);
        return parsed.Errors.Count > 0 ? null : Unknown(parsed, word => word is ['-', '-', _, ..]);
    }

    /// <summary>Names the help of the command. After an unknown command, a known word is only an argument.</summary>
    public static string HelpHint(ParseResult parsed) =>
        parsed.CommandResult.Command is RootCommand || WordForCommand(parsed) is not null
            ? "For help, use --help."
            : $"For help, use {parsed.CommandResult.Command.Name} --help.";

    /// <summary>Names an unknown option, and the one that the user has probably meant.</summary>
    public static string NoSuchOption(Command command, string word)
    {
        var nearest = Nearest(word, command.Options.Where(option => !option.Hidden));
        return $"{command.Name} has no option {NameOf(word)}{(nearest is null ? "" : $"; use {nearest}")}.";
    }

    // The unknown word in the place of the command. A line that a shell wants completed begins with a directive.
    private static string? WordForCommand(ParseResult parsed)
    {
        var before = parsed.Tokens.TakeWhile(token => token.Type is not (TokenType.Command or TokenType.Directive));
        return parsed.UnmatchedTokens is [[not '-', ..] word, ..] && before.Any(token => token.Value == word)
            ? word
            : null;
    }

    // The parser's message names a type if the word could not be converted to it.
    private static bool IsOfType(ParseError error) => error.Message.Contains("expected type", StringComparison.Ordinal);

    private static string Expected(Type type, string? name)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return !type.IsEnum ? "a number" : string.Join(" or ", name?.Split('|') ?? Enum.GetNames(type));
    }

    // A word that looks like an option, but is not one of the command's, is more likely a mistake than data.
    private static string? Unknown(ParseResult parsed, Func<string, bool> isOption)
    {
        var command = parsed.CommandResult.Command;
        var data = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).Where(token => token.Type == TokenType.Argument);
        var taken = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => result.Argument.Arity.MaximumNumberOfValues == 1).SelectMany(result => result.Tokens).ToList();
        var unknown = data.Where(token => isOption(token.Value)).FirstOrDefault(
            token => taken.Any(each => ReferenceEquals(each, token)) || IsRefused(parsed, token));
        return unknown is null
            ? null
            : $"{NoSuchOption(command, unknown.Value)} To pass {NameOf(unknown.Value)} as data, put -- before it.";
    }

    // The value may be a password.
    private static string NameOf(string option) => option.Split('=')[0];

    private static bool IsRefused(ParseResult parsed, Token token) =>
        parsed.Action is ParseErrorAction && parsed.UnmatchedTokens.Contains(token.Value);

    private static bool IsWithValue(string word) =>
        WithValue.Contains(word) || WithValue.Any(option => word.StartsWith($"{option}=", StringComparison.Ordinal));

    // Finds an option with a similar name, with the word as a value (--json for -o json), or with the word at the beginning of its
    // description (--ephemeral for -e).
    private static string? Nearest(string unknown, IEnumerable<Option> options)
    {
        var word = unknown.TrimStart('-').Split('=')[0];
        foreach (var option in options)
        {
            var names = option.Aliases.Append(option.Name).ToList();
            if (option.HelpName?.Split('|').Contains(word) == true)
                return $"{option.Aliases.Append(option.Name).MinBy(name => name.Length)} {word}";
            if (word.Length > 1 && names.Exists(name => name.Length > 3 && ConfigKeys.Distance(name.TrimStart('-'), word) <= 2))
                return option.Name;
            if (option.Description?.Split([' ', ':', '.', ','])[0].Equals(word, StringComparison.OrdinalIgnoreCase) == true)
                return option.Name;
        }

        return null;
    }
}
