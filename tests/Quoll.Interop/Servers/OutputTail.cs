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

    public void Add(string line)
    {
        lock (_gate)
        {
            if (_lines.Count == MaxLines)
                _lines.Dequeue();

            _lines.Enqueue(line);
        }
    }

    public void Follow(Process process)
    {
        process.OutputDataReceived += (_, read) => AddIfAny(read.Data);
        process.ErrorDataReceived += (_, read) => AddIfAny(read.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public void AddIfAny(string? line)
    {
        if (line is not null)
            Add(line);
    }

    public override string ToString() => Last(ShownLines);

    private string Last(int count)
    {
        lock (_gate)
            return string.Join('\n', _lines.Skip(_lines.Count - count));
    }
}
