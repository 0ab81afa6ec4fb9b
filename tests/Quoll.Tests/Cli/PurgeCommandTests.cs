using System.CommandLine;
using Quoll.Cli;
using Quoll.Cli.Toolkit;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Storage;
using Quoll.Tests.Tools;

namespace Quoll.Tests.Cli;

/// <summary>A purge of six snapshots, which are one minute and two transactions apart.</summary>
public sealed class PurgeCommandTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("quoll-purge-").FullName;
    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow.AddMinutes(-30);

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Theory]
    [InlineData(null, true, "6 8 10", 7)]
    [InlineData(5.5, true, "6 8 10", 5)]
    [InlineData(0.5, true, "0 6 8 10", 1)]
    [InlineData(1.5, true, "2 6 8 10", 1)]
    [InlineData(1.5, false, "2 4 6 8 10", 1)]
    public async Task A_purge_keeps_what_the_next_backup_needs_and_says_so(
        double? minuteOfBackup, bool serverRuns, string snapshots, int firstLog)
    {
        var (disk, folder) = (new FileDisk(), Fill());
        using var directory = new DataDirectory(new StorageSettings { DataDir = _data, LogDir = _data }, disk);
        if (!serverRuns)
            directory.Dispose();
        File.SetLastWriteTimeUtc(Path.Combine(_data, DataDirectory.LockName), _start.UtcDateTime.AddDays(-1));
        if (minuteOfBackup is { } minute)
            BackupNote.Save(_data, _start.AddMinutes(minute));

        var notes = await PurgeAsync();

        Assert.Equal(snapshots, string.Join(' ', DataFiles.Snapshots(disk, folder).Select(file => file.Zxid.Value)));
        Assert.Equal(firstLog, DataFiles.Logs(disk, folder)[0].Zxid.Value);
        Assert.Equal(snapshots != "6 8 10", notes.Contains("the next backup needs them", StringComparison.Ordinal));
    }

    private string Fill()
    {
        var server = new ModelServer(Path.Combine(_data, DataFiles.Version), new SteppedClock());
        for (var round = 0; round < 5; round++)
        {
            server.Write(2);
            server.WriteSnapshot();
        }

        foreach (var (minute, file) in DataFiles.Snapshots(new FileDisk(), server.Folder).Index())
            File.SetLastWriteTimeUtc(file.Path, _start.UtcDateTime.AddMinutes(minute));
        return server.Folder;
    }

    private async Task<string> PurgeAsync()
    {
        await using StringWriter output = new(), errors = new();
        var (settings, console) = (new ShellSettings(), new ShellConsole(output, errors, TextReader.Null, false));
        await using var shell = new ShellContext(settings, console);
        var command = PurgeCommand.Create(shell);
        settings.AddTo(command);
        var root = new RootCommand { command };
        Assert.Equal(0, await CommandRunner.RunAsync(root, ["purge", _data], TestContext.Current.CancellationToken));
        return errors.ToString();
    }
}
