using System.CommandLine;
using System.Diagnostics;
using Quoll.Server.Config;
using Quoll.Server.Files;

namespace Quoll.Cli.Members;

/// <summary><c>quoll reload</c>: lets a local server reload its configuration, and prints its result.</summary>
internal static class ReloadCommand
{
    private const string PackagedFile = LocalConfigFile.Packaged;
    private const string Hint = "Name the data directory of the running server with --data.";
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    public static Command Create(ShellContext shell)
    {
        var file = ShellCommands.Last<string?>(
            "file",
            "The server's configuration file. If omitted, the command looks for the data directory ./quoll-data, "
            + $"then the file $ZOOCFGDIR/zoo.cfg, then {PackagedFile}.");
        var data = ShellCommands.Value<string?>(
            "--data", "The server's data directory, if the configuration file does not name it.", "directory");
        var wait = ShellCommands.Time("--wait", "How long to wait for the server's answer; by default 30s.");
        var help = "Apply a changed configuration to a running server on this machine; --server is not supported.\n"
            + $"quoll reload {PackagedFile}";
        return shell.Define("reload", help, async invocation =>
        {
            if (shell.IsInteractive || shell.Settings.IsConnectionGiven(invocation.Parsed))
                throw new UsageException(
                    "reload does not work over the network. Run quoll reload FILE on the server's machine.");
            var dataDir = Path.GetFullPath(invocation.Get(data) ?? DataDirOf(invocation.Get(file)));
            var result = await AskAsync(dataDir, invocation.Get(wait) ?? TimeSpan.FromSeconds(30), invocation.Stop);
            if (!result.IsApplied)
                throw new ShellException(string.Join('\n', result.Lines));
            invocation.Show(() => string.Join('\n', result.Lines), () => JsonAnswer.Array(result.Lines));
        }, file, data, wait);
    }

    // Errors in the file are for the server to report: only it knows its command line and its environment.
    private static string DataDirOf(string? file)
    {
        file ??= Directory.Exists(ServerConfigReader.DefaultDataDir) ? null : DefaultFile();
        if (file is null)
            return ServerConfigReader.DefaultDataDir;
        var read = ServerConfigReader.ReadForTool(file, Environment.GetEnvironmentVariable);
        if (read.Find("dataDir") is { Value: [_, ..] directory })
            return directory;
        var why = read.Errors.First(error => error.Key is null or "dataDir");
        throw new UsageException(
            $"{why}\nNothing was reloaded. This command needs dataDir to find the server. "
            + "Correct the file, or name the server's data directory with --data.");
    }

    private static string? DefaultFile()
    {
        var file = LocalConfigFile.Find();
        if (!File.Exists(PackagedFile))
            return File.Exists(file) ? file : null;

        // After a migration, ZOOCFGDIR may still name the files of Apache's server.
        return File.Exists(file) && MayRunOn(file) ? file : PackagedFile;
    }

    // If the file is broken or the lock is unreadable, the user should see that error, and not reload another server.
    private static bool MayRunOn(string file)
    {
        var read = ServerConfigReader.ReadForTool(file, Environment.GetEnvironmentVariable);
        try
        {
            return read.Find("dataDir") is not { Value: [_, ..] directory } || DataDirectory.IsLocked(directory);
        }
        catch (UnauthorizedAccessException)
        {
            return true;
        }
    }

    private static async Task<ReloadResult> AskAsync(string dataDir, TimeSpan wait, CancellationToken stop)
    {
        var request = Send(dataDir);
        try
        {
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < wait;)
            {
                await Task.Delay(LookEvery, stop);
                if (request.ReadResult() is { } result)
                    return result;
            }

            throw new ShellException(
                $"The server has not confirmed the reload within {wait.TotalSeconds} s. Read its log.");
        }
        finally
        {
            request.Delete();
        }
    }

    private static ReloadRequest Send(string dataDir)
    {
        try
        {
            // Listing the directory throws if it is closed to this user. Its lock would only seem to be missing.
            if (!Directory.Exists(dataDir) || Directory.GetFiles(dataDir) is [] || !DataDirectory.IsLocked(dataDir))
                throw new ShellException($"No Quoll server is using {dataDir}, so nothing was reloaded. {Hint}");
            return ReloadRequest.Send(dataDir);
        }
        catch (UnauthorizedAccessException)
        {
            throw new ShellException($"Permission denied for {dataDir}. Run reload as the server's user, or as root.");
        }
    }
}
