namespace Quoll.Server.Config;

/// <summary>The sources of a server's configuration, for its start and for each reload.</summary>
/// <param name="file">The configuration file or its directory; null for none.</param>
/// <param name="read">Reads such a file together with the other sources.</param>
internal sealed class ConfigSource(string? file, Func<string?, ConfigReport> read)
{
    private string? _path;
    private byte[] _lastValid = [];

    /// <param name="file">The configuration file or its directory; null for none.</param>
    /// <param name="overrides">The settings of the command line.</param>
    /// <param name="environment">Returns the value of an environment variable.</param>
    public ConfigSource(
        string? file, IReadOnlyList<KeyValuePair<string, string>> overrides, Func<string, string?> environment)
        : this(file, path => ServerConfigReader.Read(path, overrides, environment))
    {
    }

    public ConfigReport Read()
    {
        var report = read(file);
        _path = report.Config?.File;
        _lastValid = ReadBytes();
        return report;
    }

    /// <summary>Reads all sources again. A file that looks half-written is an error.</summary>
    /// <param name="pause">Gives a program that still writes the file the time to show that.</param>
    public async Task<ConfigReport> ReadAgainAsync(Func<Task> pause)
    {
        var bytes = ReadBytes();
        var report = read(_path);
        if (report.Config is null)
            return report;
        await pause();
        if (DoubtAbout(bytes) is { } doubt)
        {
            report.Error(new ConfigProblem(doubt, null, _path, null));
            report.Config = null;
            return report;
        }

        _lastValid = bytes;
        foreach (var line in report.Stated.Where(at => at.File == _path && at.Line is not null))
        {
            if (ReloadableKeys.Contains(line.Key) && report.Find(line.Key) is { IsOverride: true } winner)
                report.Warn(line, $"{line.Key} has no effect: the {winner.File ?? "command line"} overrides it");
        }

        return report;
    }

    // The reader reports a file that cannot be read.
    private byte[] ReadBytes() => _path is null ? [] : ServerConfigReader.ReadBytes(_path, new ConfigReport()) ?? [];

    private string? DoubtAbout(byte[] bytes)
    {
        if (!bytes.SequenceEqual(ReadBytes()))
            return "the file changed while the server was reading it. Reload again when it is complete";
        if (bytes.Length == 0 && _lastValid.Length > 0)
            return "the file is empty. If that is intended, add a comment line to the file, and reload again";
        var hasLostItsEnd = _lastValid is [.., (byte)'\n'] && bytes is not [.., (byte)'\n'];
        return hasLostItsEnd && _lastValid.AsSpan().StartsWith(bytes)
            ? "the file seems to be truncated. If it is complete, end its last line with a line break"
            : null;
    }
}
