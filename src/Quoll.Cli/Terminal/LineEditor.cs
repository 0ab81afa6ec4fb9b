using System.Text;

namespace Quoll.Cli;

/// <summary>A whole word, without quotes, that may replace the beginning that the user has typed.</summary>
/// <param name="Text">The word.</param>
/// <param name="IsPath">A path may continue, so no space follows it.</param>
internal sealed record CompletedWord(string Text, bool IsPath);

/// <summary>Edits a line at a terminal, with arrows, history, Tab and the keys of readline.</summary>
/// <param name="history">The earlier lines.</param>
/// <param name="complete">Returns the completions of the last of these words.</param>
internal sealed class LineEditor(LineHistory history, Func<IReadOnlyList<string>, List<CompletedWord>> complete)
{
    private const int MaxShown = 60;
    private readonly StringBuilder _line = new();
    private string _label = "";
    private int _cursor;
    private int _at;

    /// <summary>Returns the line; empty after Ctrl+C, null after Ctrl+D.</summary>
    public string? Read(string label)
    {
        Console.TreatControlCAsInput = true;
        try
        {
            return ReadLine(label);
        }
        finally
        {
            Console.TreatControlCAsInput = false;
        }
    }

    private string? ReadLine(string label)
    {
        _label = label;
        _line.Clear();
        (_cursor, _at) = (0, history.Count);
        Show();
        while (true)
        {
            var key = Console.ReadKey(intercept: true);
            if (key is { Key: ConsoleKey.R, Modifiers: ConsoleModifiers.Control })
                key = Search();
            if (key.Key == ConsoleKey.Enter)
            {
                Console.Write("\n");
                return _line.ToString();
            }

            if (key is { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control })
            {
                Console.Write("^C\n");
                return "";
            }

            if (key is { Key: ConsoleKey.D, Modifiers: ConsoleModifiers.Control } && _line.Length == 0)
            {
                Console.Write("\n");
                return null;
            }

            Take(key);
            Show();
        }
    }

    /// <summary>Redraws the line. If it is wider than the terminal, only the part around the cursor is shown.</summary>
    public void Show()
    {
        var room = Math.Max(10, Console.WindowWidth - _label.Length - 1);
        var first = Math.Clamp(_cursor - (room / 2), 0, Math.Max(0, _line.Length - room));
        var shown = _line.ToString(first, Math.Min(room, _line.Length - first));
        var back = first + shown.Length - _cursor;

        // One character replaces each control, so that the cursor stays in its place.
        var text = string.Concat($"{_label}{shown}".Select(letter => ShellConsole.IsCommand(letter) ? '?' : letter));
        Console.Write($"\r\e[K{text}{(back > 0 ? $"\e[{back}D" : "")}");
    }

    private void Take(ConsoleKeyInfo key)
    {
        if (key.Modifiers.HasFlag(ConsoleModifiers.Control))
            TakeControl(key.Key);
        else if (key.Key == ConsoleKey.Backspace && _cursor > 0)
            Erase(Left());
        else if (key.Key == ConsoleKey.Delete && _cursor < _line.Length)
            _line.Remove(_cursor, Right() - _cursor);
        else if (key.Key is ConsoleKey.LeftArrow or ConsoleKey.RightArrow)
            _cursor = key.Key == ConsoleKey.LeftArrow ? Left() : Right();
        else if (key.Key is ConsoleKey.Home or ConsoleKey.End)
            _cursor = key.Key == ConsoleKey.Home ? 0 : _line.Length;
        else if (key.Key is ConsoleKey.UpArrow or ConsoleKey.DownArrow)
            Recall(key.Key == ConsoleKey.UpArrow ? -1 : 1);
        else if (key.Key == ConsoleKey.Tab)
            Complete();
        else if (!char.IsControl(key.KeyChar))
            _line.Insert(_cursor++, key.KeyChar);
    }

    private void TakeControl(ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.A:
                _cursor = 0;
                break;
            case ConsoleKey.E:
                _cursor = _line.Length;
                break;
            case ConsoleKey.U:
                Erase(0);
                break;
            case ConsoleKey.K:
                _line.Length = _cursor;
                break;
            case ConsoleKey.W:
                Erase(_line.ToString(0, _cursor).TrimEnd().LastIndexOf(' ') + 1);
                break;
            case ConsoleKey.L:
                Console.Write("\e[H\e[2J");
                break;
        }
    }

    // The cursor moves over a surrogate pair as over one character.
    private int Left() => Math.Max(0, _cursor - (_cursor > 1 && char.IsLowSurrogate(_line[_cursor - 1]) ? 2 : 1));

    private int Right() => Math.Min(_line.Length, _cursor + (_cursor < _line.Length && char.IsHighSurrogate(_line[_cursor]) ? 2 : 1));

    private void Erase(int from)
    {
        _line.Remove(from, _cursor - from);
        _cursor = from;
    }

    private void Recall(int step)
    {
        var at = Math.Clamp(_at + step, 0, history.Count);
        if (at < history.Count && history[at] is null)
            return;
        _at = at;
        Replace(history[at] ?? "");
    }

    // Searches the history for the typed text, as bash does, from the newest line on. Ctrl+R finds the next match. Returns the key that
    // ends the search.
    private ConsoleKeyInfo Search()
    {
        var (label, typed, wanted) = (_label, _line.ToString(), new StringBuilder());
        _at = history.Count;
        while (true)
        {
            _label = $"(search '{wanted}') ";
            Show();
            var key = Console.ReadKey(intercept: true);
            var isControl = key.Modifiers.HasFlag(ConsoleModifiers.Control);
            if (isControl && key.Key == ConsoleKey.R)
            {
                Find(wanted.ToString(), _at);
            }
            else if (key.Key == ConsoleKey.Backspace && wanted.Length > 0)
            {
                wanted.Length--;
                Find(wanted.ToString(), history.Count);
            }
            else if (!isControl && !char.IsControl(key.KeyChar))
            {
                Find(wanted.Append(key.KeyChar).ToString(), Math.Min(_at + 1, history.Count));
            }
            else
            {
                _label = label;
                if (isControl && key.Key == ConsoleKey.G)
                    Replace(typed);
                return key.Key is ConsoleKey.Escape or ConsoleKey.G ? default : key;
            }
        }
    }

    // Finds the last line before a number that contains the text.
    private void Find(string wanted, int before)
    {
        for (var number = before - 1; number >= 0 && history[number] is { } line; number--)
        {
            if (!line.Contains(wanted, StringComparison.Ordinal))
                continue;
            _at = number;
            Replace(line);
            return;
        }
    }

    private void Replace(string line)
    {
        _line.Clear().Append(line);
        _cursor = line.Length;
    }

    private void Complete()
    {
        var (words, start) = LineWords.SplitTyped(_line.ToString(0, _cursor));
        var found = complete(words).FindAll(each => LineWords.Quote(each.Text) is not null);
        if (found.Count == 0)
            return;
        var common = found.Select(each => each.Text)
            .Aggregate((one, two) => one[..one.Zip(two).TakeWhile(pair => pair.First == pair.Second).Count()]);
        if (found.Count == 1 || common.Length > words[^1].Length)
        {
            var text = LineWords.Quote(common) + (found is [{ IsPath: false }] ? " " : "");
            _line.Remove(start, _cursor - start).Insert(start, text);
            _cursor = start + text.Length;
        }
        else
        {
            var shown = string.Join("  ", found.Take(MaxShown).Select(each => LineWords.Quote(each.Text)));
            var more = found.Count > MaxShown ? $"  … {found.Count} in all" : "";
            Console.Write($"\n{ShellConsole.Escape(shown)}{more}\n");
        }
    }
}
