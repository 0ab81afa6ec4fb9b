using Quoll.Protocol.Platform;

namespace Quoll.Cli;

/// <summary>The last 1,000 to 2,000 typed lines, including those of earlier runs, in a file that only its owner can read.</summary>
internal sealed class LineHistory
{
    private const int Least = 1000;
    private const int Max = 2 * Least;
    private readonly List<string> _lines = [];
    private string? _file;
    private int _forgotten;

    /// <param name="file">The file; null for none. If it cannot be read or written, the history is in memory only.</param>
    public LineHistory(string? file)
    {
        _file = file;
        Try(Load);
    }

    /// <summary>The number of lines so far, which is the number of the next one.</summary>
    public int Count => _forgotten + _lines.Count;

    /// <summary>The line with this number, from 0 on; null if there is none, or it was discarded.</summary>
    public string? this[int number] => number >= _forgotten && number < Count ? _lines[number - _forgotten] : null;

    /// <summary>The history in the user's data directory.</summary>
    public static LineHistory OfUser()
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return new LineHistory(home.Length == 0 ? null : Path.Combine(home, "quoll", "history"));
    }

    /// <summary>Keeps a line until the program ends.</summary>
    public void Remember(string line)
    {
        _lines.Add(line);
        if (_lines.Count <= Max)
            return;
        _lines.RemoveRange(0, Least);
        _forgotten += Least;
    }

    /// <summary>Keeps a line for later runs, too, unless it contains a secret.</summary>
    public void Add(string line)
    {
        Remember(line);
        if (!line.Contains("addauth", StringComparison.Ordinal) && !line.Contains("--auth", StringComparison.Ordinal))
            Try(file => Append(file, [line]));
    }

    public IEnumerable<(int Number, string Line)> Last(int count)
    {
        for (var number = Math.Max(_forgotten, Count - count); number < Count; number++)
            yield return (number, this[number]!);
    }

    private void Load(string file)
    {
        if (!File.Exists(file))
            return;
        var lines = File.ReadAllLines(file);
        _lines.AddRange(lines.TakeLast(Least));
        if (lines.Length <= Max)
            return;
        var shorter = $"{file}.new";
        File.Delete(shorter);
        Append(shorter, _lines);
        SharedFiles.Replace(shorter, file);
    }

    private static void Append(string file, IEnumerable<string> lines)
    {
        PrivateFiles.CreateFolder(Path.GetDirectoryName(file)!);
        File.Open(file, FileMode.Append).Dispose();
        PrivateFiles.Close(file);
        File.AppendAllLines(file, lines);
    }

    // The prompt works without a history file, too.
    private void Try(Action<string> use)
    {
        try
        {
            if (_file is not null)
                use(_file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _file = null;
        }
    }
}
