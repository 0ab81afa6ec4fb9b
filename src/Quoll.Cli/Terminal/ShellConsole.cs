using Quoll.Cli.Platform;
using Quoll.Protocol.Platform;

namespace Quoll.Cli;

/// <summary>When the console shows progress, which it writes to standard error.</summary>
internal enum ProgressDisplay
{
    Never,

    /// <summary>Results go to a pipe, whose reader may print them on the same terminal.</summary>
    UntilFirstResult,

    /// <summary>Results go to a file, so they need not erase the progress.</summary>
    BesideResults,

    Always,
}

/// <summary>Writes results, errors and questions. Output that arrives while the user types appears above the typed line.</summary>
/// <param name="output">For results.</param>
/// <param name="errors">For errors.</param>
/// <param name="input">Answers, and lines of scripts.</param>
/// <param name="isTerminal">True if a user reads the output and types the input.</param>
internal sealed class ShellConsole(TextWriter output, TextWriter errors, TextReader input, bool isTerminal)
{
    private const int ProgressEach = 1000;
    private readonly Lock _gate = new();
    private bool _hasProgress;

    /// <summary>The line that the user is typing, if any. It is hidden while other output is written.</summary>
    public LineEditor? Editor { get; set; }

    /// <summary>A user reads the output and types the input: colours and questions are useful.</summary>
    public bool IsTerminal => isTerminal;

    /// <summary>Results go to a terminal, even if the input is a script.</summary>
    public bool EscapesOutput { get; init; }

    /// <summary>Errors go to a terminal, even if results go to a file.</summary>
    public bool EscapesErrors { get; init; }

    /// <summary>Begins each line of an error, to give it a priority in systemd's journal.</summary>
    public string ErrorPrefix { get; init; } = "";

    public ProgressDisplay ProgressDisplay { get; set; } = isTerminal ? ProgressDisplay.Always : ProgressDisplay.Never;

    /// <summary>Tells whether results go to a pipe that nobody reads.</summary>
    public Func<bool> HasLostItsReader { get; init; } = () => false;

    /// <summary>True once a result or an event has been written.</summary>
    public bool HasResult { get; private set; }

    public TextReader Input => input;

    /// <summary>The console of this process.</summary>
    public static ShellConsole OfProcess() => new(
        Console.IsOutputRedirected ? new StreamWriter(Console.OpenStandardOutput(), bufferSize: 1 << 16) : Console.Out,
        Console.Error,
        // Console.In blocks its caller even if it is awaited.
        Console.IsInputRedirected ? StrictText.Open(Console.OpenStandardInput()) : Console.In,
        !Console.IsInputRedirected && !Console.IsOutputRedirected)
    {
        EscapesOutput = !Console.IsOutputRedirected,
        EscapesErrors = !Console.IsErrorRedirected,
        ErrorPrefix = JournalFormatter.ErrorPrefix,
        ProgressDisplay = Console.IsErrorRedirected ? ProgressDisplay.Never
            : !Console.IsOutputRedirected ? ProgressDisplay.Always
            : SystemTerminal.IsOutputAFile() ? ProgressDisplay.BesideResults
            : ProgressDisplay.UntilFirstResult,
        HasLostItsReader = SystemTerminal.HasLostItsReader,
    };

    /// <summary>Writes to standard error. A job must go on if its log's disk is full, or its terminal closed.</summary>
    public static void TryReport(Action write)
    {
        try
        {
            write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // No place is left to report this. The exit code still tells whether the command has succeeded.
        }
    }

    /// <summary>Writes a line of a result. For a file or a pipe, lines are buffered until the command ends, at the latest.</summary>
    public void Line(string text) => Write(output, text, null, isTerminal);

    /// <summary>Writes bytes unchanged to a file or a pipe; returns false for a terminal, which needs lines of text.</summary>
    public bool TryWrite(ReadOnlySpan<byte> bytes)
    {
        if (output is not StreamWriter { BaseStream: var stream })
            return false;
        lock (_gate)
        {
            BeginWriting(output);
            output.Flush();
            stream.Write(bytes);
            stream.Flush();
        }

        return true;
    }

    public void Error(string text) => WriteError(
        ErrorPrefix + text.Replace("\n", "\n" + ErrorPrefix, StringComparison.Ordinal), isTerminal ? "\e[31m" : null);

    /// <summary>Writes a remark, which is neither a result nor an error.</summary>
    public void Note(string text) => WriteError(text, null);

    public void Flush()
    {
        // Without a result there is nothing to flush, and a write to a stalled standard error may hold the lock.
        if (!HasResult)
            return;
        lock (_gate)
            output.Flush();
    }

    /// <summary>Writes an event that is not the result of a command.</summary>
    public void Event(string text) => Write(output, text, isTerminal ? "\e[36m" : null, flush: true);

    /// <summary>Writes text and control sequences to the terminal, unchanged.</summary>
    public void Draw(string text)
    {
        lock (_gate)
        {
            output.Write(text);
            output.Flush();
        }
    }

    /// <summary>Shows the progress of long work. The next output overwrites it, and null removes it.</summary>
    public void Progress(string? text)
    {
        // The end of a command must not wait for a write to a stalled standard error, which holds the lock.
        if (text is null && !_hasProgress)
            return;
        lock (_gate)
        {
            if (ProgressDisplay == ProgressDisplay.Never)
                return;
            if (text is not null || _hasProgress)
                errors.Write($"\r\e[K{Escape(text ?? "")}");
            errors.Flush();
            _hasProgress = text is not null;
        }
    }

    /// <summary>Shows the progress of work that is counted.</summary>
    public void Progress(long count, string what)
    {
        if (count % ProgressEach == 0)
            Progress($"{count} {what}");
    }

    /// <summary>Asks the user, which requires <see cref="IsTerminal"/>.</summary>
    public bool Ask(string question)
    {
        Flush();
        Editor = new LineEditor(new LineHistory(null), _ => []);
        try
        {
            return Editor.Read($"{Escape(question)} [y/N] ")?.Trim().ToUpperInvariant() is "Y" or "YES";
        }
        finally
        {
            Editor = null;
        }
    }

    // Clients choose data and user names, and a terminal would obey control characters in them. JSON stays valid.
    public static string Escape(string text) => text.Any(IsCommand)
        ? string.Concat(text.Replace("\r\n", "\n", StringComparison.Ordinal)
            .Select(letter => IsCommand(letter) ? $"\\u{(int)letter:x4}" : $"{letter}"))
        : text;

    // The controls of the writing direction can make a name look like another one: a, U+202E, gnp.exe as aexe.png.
    public static bool IsCommand(char letter) => (char.IsControl(letter) && letter is not ('\n' or '\t'))
        || letter is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');

    private void BeginWriting(TextWriter writer)
    {
        var isElsewhere = writer == output && ProgressDisplay == ProgressDisplay.BesideResults;
        if (_hasProgress && !isElsewhere)
            Progress(null);
        HasResult |= writer == output;
        if (HasResult && ProgressDisplay == ProgressDisplay.UntilFirstResult)
            ProgressDisplay = ProgressDisplay.Never;
    }

    private void WriteError(string text, string? colour)
    {
        // Both streams may lead to the same file, so keep their order.
        Flush();
        TryReport(() => Write(errors, text, colour, flush: true));
    }

    private void Write(TextWriter writer, string text, string? colour, bool flush)
    {
        if (writer == errors ? EscapesErrors : EscapesOutput)
            text = Escape(text);
        lock (_gate)
        {
            BeginWriting(writer);
            if (Editor is not null)
                output.Write("\r\e[K");
            writer.WriteLine(colour is null ? text : $"{colour}{text}\e[0m");
            if (flush)
                writer.Flush();
            Editor?.Show();
        }
    }
}
