using System.CommandLine;
using System.CommandLine.Parsing;
using Quoll.Cli.Platform;

namespace Quoll.Cli;

/// <summary>
/// Checks that data and the words of a job reach a command as the user has typed them. The parser reads the first
/// letters of a word such as <c>-yK3vQ</c> as joined flags, and only the rest as an argument. That is harmless for a
/// path, as in <c>get -s/app</c>, but it changes data.
/// </summary>
/// <remarks>The messages name only the beginning of a word, because the rest may be a secret.</remarks>
internal sealed class VerbatimWords
{
    private readonly ParseResult _parsed;
    private readonly Argument? _argument;

    /// <summary>The words that stand in the place of the data or the job, including options.</summary>
    private readonly List<ParsedWord> _words = [];

    /// <summary>A dashed word before <c>--</c> that the parser has taken for a job's path or program.</summary>
    private readonly ParsedWord? _unknownOption;

    public VerbatimWords(ParsedLine line)
    {
        _parsed = line.Result;
        var arguments = _parsed.CommandResult.Command.Arguments;
        _argument = arguments.FirstOrDefault(each => each is Argument<string[]> || IsData(each));
        if (_argument is null)
            return;
        var (first, most) = (arguments.IndexOf(_argument), _argument.Arity.MaximumNumberOfValues);
        var all = line.Words().ToList();
        _words.AddRange(all.Where(word => word.Place >= first && word.Place - first < most));
        _unknownOption = all.TakeWhile(word => IsJob && word.Tokens is not [{ Type: TokenType.DoubleDash }])
            .Where(word => word.Place <= first)
            .FirstOrDefault(word => word is { IsArgument: true, IsSplit: false, Text: ['-', _, ..] });
    }

    // Each list of words is a program with its arguments, except for the operations of a transaction.
    private bool IsJob => _argument is Argument<string[]> { Name: not "operation" };

    private string CommandName => _parsed.CommandResult.Command.Name;

    private string Advice => IsJob
        ? $"Write the options of {CommandName} first, and put -- before the program."
        : "To pass the word as data, put -- before it.";

    /// <summary>Explains why the command must not run; null if it may.</summary>
    public string? Refusal()
    {
        // Such a word shifts the later ones, so it is the cause of any other fault.
        if (_unknownOption is not null)
            return CommandWords.NoSuchOption(_parsed.CommandResult.Command, _unknownOption.Text);

        // Of a word such as -s= only the option remains.
        if (_words.Find(word => word is { IsSplit: true } and ({ IsArgument: true } or { Tokens.Count: 1 })) is { } cut)
        {
            return cut is { IsArgument: false, Text: ['-', '-', ..] }
                ? $"The option {BeginningOf(cut)} has an empty value. {Advice}"
                : $"{CommandName} would cut a word that begins with {BeginningOf(cut)}. {Advice}";
        }

        if (OptionsBehindProgram().Select(BeginningOf).Distinct().ToList() is [_, ..] taken)
            return $"{CommandName} would take {string.Join(", ", taken)} from the program's words. {Advice}";
        if (!_words.Exists(word => word.IsArgument && InheritedState.HasLostBytes(word.Text)))
            return null;
        return IsJob
            ? "A word of the program is not UTF-8, so it would be changed. Put the program's command line in a script."
            : "The data is not UTF-8, so it would be changed. Encode it, and pass --bytes hex or --bytes base64.";
    }

    /// <summary>Names an option that the user may have meant as data; null for none.</summary>
    public string? Warning()
    {
        var lacksData = IsData(_argument) && !_words.Exists(word => word.IsArgument);
        return lacksData && _parsed.Errors.Count > 0 && _words.Find(IsOption) is { } option
            ? $"{CommandName} has read {BeginningOf(option)} as an option. {Advice}"
            : null;
    }

    private static bool IsData(Argument? argument) => argument is Argument<string> { Name: "data" or "auth" };

    private static bool IsOption(ParsedWord word) =>
        word.Tokens is [{ Type: TokenType.Option or TokenType.DoubleDash }, ..];

    private static string BeginningOf(ParsedWord word) => word switch
    {
        { IsSplit: false } => word.Text,
        { Tokens: [{ Type: TokenType.Option } option, ..] } => option.Value,
        _ => word.Text[..2],
    };

    private IEnumerable<ParsedWord> OptionsBehindProgram() =>
        IsJob ? _words.SkipWhile(word => !word.IsArgument).Where(IsOption) : [];
}
