using System.CommandLine;
using System.CommandLine.Parsing;

namespace Quoll.Cli;

/// <summary>A word of a command line, and what the parser has made of it.</summary>
/// <param name="Text">The word as the user has typed it.</param>
/// <param name="Tokens">Its tokens: <c>-v1</c> has the option <c>-v</c> and the value <c>1</c>.</param>
/// <param name="IsSplit">No token has the whole word.</param>
/// <param name="Place">The number of the command's arguments before it, without options and their values.</param>
/// <param name="IsArgument">The last token is an argument of the command.</param>
internal sealed record ParsedWord(string Text, IReadOnlyList<Token> Tokens, bool IsSplit, int Place, bool IsArgument);

/// <summary>Parses a command line, and finds the tokens of each word.</summary>
internal sealed class ParsedLine
{
    private readonly RootCommand _root;
    private readonly IReadOnlyList<string> _typed;
    private readonly string[] _words;

    public ParsedLine(RootCommand root, IReadOnlyList<string> words)
    {
        (_root, _typed, _words) = (root, words, [.. words]);

        // Accept these spellings of zkCli, but only where an option can stand: not after --, and not as a value.
        for (var at = 0; at < _words.Length; at++)
        {
            if (_words[at] is "-server" or "-help" && EndsInOption([.. _words[..at], $"-{_words[at]}"]))
                _words[at] = $"-{_words[at]}";
        }

        Result = Parse(_words);
    }

    public ParseResult Result { get; }

    public IEnumerable<ParsedWord> Words()
    {
        var (all, arguments) = (Result.Tokens, Result.CommandResult.Tokens);
        var (start, place) = (0, 0);
        for (var at = 0; at < _words.Length; at++)
        {
            // A token does not name its word. The parser reads from left to right, so count the tokens up to this word.
            var isSplit = all.ElementAtOrDefault(start)?.Value != _words[at];
            var end = isSplit ? Parse(_words[..(at + 1)]).Tokens.Count : start + 1;
            Token[] tokens = [.. all.Take(start..end)];
            var isArgument = tokens is [.., var last] && ReferenceEquals(last, arguments.ElementAtOrDefault(place));
            yield return new ParsedWord(_typed[at], tokens, isSplit, place, isArgument);
            (start, place) = (end, isArgument ? place + 1 : place);
        }
    }

    private bool EndsInOption(string[] words) => Parse(words).Tokens is [.., { Type: TokenType.Option }];

    // A word that begins with @ is data, and not a file with more words.
    private ParseResult Parse(string[] words) =>
        _root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });
}
