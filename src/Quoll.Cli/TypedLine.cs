using System.Text;
using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary>A command line of bash, zsh or fish, up to the cursor. Nothing in it is expanded.</summary>
internal sealed class TypedLine
{
    private readonly List<string> _words = [];
    private Quoting _quoting;
    private bool _endsInBackslash;

    public TypedLine(string line, bool isFish)
    {
        StringBuilder? word = null;
        foreach (var letter in line)
        {
            if (letter is ' ' or '\t' or '\n' && _quoting == Quoting.None && !_endsInBackslash)
            {
                if (word is not null)
                    _words.Add(word.ToString());
                word = null;
            }
            else if (letter == '\n' && _endsInBackslash)
            {
                _endsInBackslash = false;
            }
            else
            {
                Take(letter, word ??= new StringBuilder(), isFish);
            }
        }

        _words.Add(word?.ToString() ?? "");
    }

    private enum Quoting
    {
        None,
        Single,
        Double,
    }

    /// <summary>The words without their quotes and escapes. The last one is empty after a space.</summary>
    public IReadOnlyList<string> Words => _words;

    /// <summary>
    /// The text that bash must append, so that the last word becomes this one. Null if the quote or the backslash that
    /// the user has typed cannot continue with it.
    /// </summary>
    public string? RestFor(string whole, bool endsWord)
    {
        var rest = whole[_words[^1].Length..];
        if (_quoting != Quoting.None)
        {
            var special = _quoting == Quoting.Single ? "'" : "\"$`\\!";
            return _endsInBackslash || rest.AsSpan().ContainsAny(special) ? null : rest;
        }

        var escaped = string.Concat(rest.Select(letter => IsLiteral(letter) ? $"{letter}" : $"\\{letter}"));

        // Bash inserts the common beginning of several answers, which may end in the backslash of an escape.
        if (_endsInBackslash)
            return escaped is ['\\', ..] ? escaped[1..] : null;
        return endsWord ? $"{escaped} " : escaped;
    }

    private static bool IsLiteral(char letter) => ShellQuote.IsPlain(letter) || !char.IsAscii(letter);

    private void Take(char letter, StringBuilder word, bool isFish)
    {
        if (_endsInBackslash)
        {
            // Inside quotes, a backslash escapes only a few characters.
            var escapable = _quoting == Quoting.Single ? "'\\" : "\"$`\\";
            if (_quoting != Quoting.None && !escapable.Contains(letter, StringComparison.Ordinal))
                word.Append('\\');
            word.Append(letter);
            _endsInBackslash = false;
            return;
        }

        switch (_quoting, letter)
        {
            case (_, '\\') when _quoting != Quoting.Single || isFish:
                _endsInBackslash = true;
                break;
            case (Quoting.None, '\'' or '"'):
                _quoting = letter == '"' ? Quoting.Double : Quoting.Single;
                break;
            case (Quoting.Single, '\'') or (Quoting.Double, '"'):
                _quoting = Quoting.None;
                break;
            default:
                word.Append(letter);
                break;
        }
    }
}
