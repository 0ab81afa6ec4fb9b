using System.Diagnostics;

namespace Quoll.Interop.Servers;

/// <summary>The last output lines of a process. Its text is short enough for the message of a failure.</summary>
internal sealed class OutputTail
{
    private const int MaxLines = 100_000;
    private const int ShownLines = 400;

    private readonly Lock _gate = new();
    private readonly Queue<string> _lines = new();

    /// <summary>All lines that are kept. The stack traces of a few refused connections can push a line out of the text.</summary>
    public string Whole => Last(MaxLines);

    public void Add(string? line)
    {
        if (line is null)
            return;
        lock (_gate)
        {
            if (_lines.Count == MaxLines)
                _lines.Dequeue();

            _lines.Enqueue(line);
        }
    }

    /// <summary>Starts a process, and collects its output and errors.</summary>
    public Process Start(ProcessStartInfo command)
    {
        command.RedirectStandardOutput = command.RedirectStandardError = true;
        var process = Process.Start(command)!;
        process.OutputDataReceived += (_, read) => Add(read.Data);
        process.ErrorDataReceived += (_, read) => Add(read.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    public override string ToString() => Last(ShownLines);

    private string Last(int count)
    {
        lock (_gate)
            return string.Join('\n', _lines.Skip(_lines.Count - count));
    }
}
