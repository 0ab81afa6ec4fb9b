using System.CommandLine;
using Quoll.Cli.Backups;
using Quoll.Protocol.Platform;
using Quoll.Server.Status;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary><c>quoll shell</c>: runs lines that the user types, or a script from standard input.</summary>
internal static class PromptCommand
{
    public static Command Create(ShellContext shell, EndSignals signals)
    {
        var keepGoing = new Option<bool>("--keep-going") { Description = "In a script, continue after a line that failed." };
        var help =
            "Start a prompt with completion and history, or run a script from standard input.\nquoll shell --server zk1:2181,zk2:2181";
        return shell.Define("shell", help, async invocation =>
        {
            if (shell.Settings.ZkCli is { WaitsForConnection: true })
                await invocation.ConnectAsync();
            shell.Settings.Start = invocation.Parsed;
            await using var prompt = new Prompt(shell, signals);
            try
            {
                invocation.ExitCode = await (shell.Settings.ZkCli?.Line switch
                {
                    { } line => prompt.RunAsync(line),
                    _ when shell.Console.IsTerminal => prompt.TypeAsync(),
                    _ => prompt.RunScriptAsync(invocation.Get(keepGoing) || shell.IsZkCli),
                });
            }
            catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
            {
                invocation.ExitCode = ExitCode.Interrupted;
            }
        }, keepGoing);
    }
}

/// <summary>Reads lines and runs them, until <c>quit</c>.</summary>
internal sealed class Prompt : IAsyncDisposable
{
    private readonly ShellContext _shell;
    private readonly EndSignals _signals;
    private readonly CancellationToken _stop;
    private readonly RootCommand _lines = new("Shell commands. For details, type a command followed by --help.");
    private readonly LineHistory _history = LineHistory.OfUser();
    private bool _isOver;

    public Prompt(ShellContext shell, EndSignals signals)
    {
        (_shell, _signals, _stop) = (shell, signals, signals.Stop);
        _lines.Subcommands.Clear();
        shell.Settings.AddTo(_lines);
        foreach (var command in CommandList.All(shell).Concat(WatchCommands.OfPrompt(shell)).Concat(Own()))
            _lines.Subcommands.Add(command);
        ExampleHelp.AddTo(_lines);
    }

    public IEnumerable<Command> Commands => _lines.Subcommands;

    /// <summary>Runs the lines that the user types.</summary>
    public async Task<int> TypeAsync()
    {
        _shell.Console.Line("Type help for help, or quit to exit. Tab completes names.");
        await RunAsync("connect");
        var editor = new LineEditor(_history, words => Completions.Of(_lines, _shell, words));
        while (!_isOver && !_stop.IsCancellationRequested)
        {
            _shell.Console.Editor = editor;
            var line = await Task.Run(() => editor.Read(Label())).WaitAsync(_stop);
            _shell.Console.Editor = null;
            if (line is null)
                break;
            if (line.Trim().Length == 0)
                continue;
            _history.Add(line);
            await RunAsync(line);
        }

        return ExitCode.Clean;
    }

    /// <summary>Runs the lines of a script. The first that fails ends it, unless <paramref name="keepGoing"/> is set.</summary>
    public async Task<int> RunScriptAsync(bool keepGoing)
    {
        var (first, last, number) = (ExitCode.Clean, ExitCode.Clean, 0);
        while (!_isOver && await _shell.Console.Input.ReadLineAsync(_stop).AsTask().WaitAsync(_stop) is { } line)
        {
            number++;
            if (line.Trim() is "" or ['#', ..])
                continue;
            if (StrictText.FaultOf(line, number) is { } fault)
                throw new CopyException(fault);
            _history.Remember(line);
            var code = await RunAsync(line);
            last = _isOver ? last : code;
            if (code == ExitCode.Clean)
                continue;
            first = first == ExitCode.Clean ? code : first;
            if (keepGoing && code != ExitCode.Interrupted)
                continue;
            _shell.Console.Error($"Line {number} failed: {line}");
            break;
        }

        return _shell.IsZkCli ? last : first;
    }

    public ValueTask DisposeAsync() => _shell.CloseAsync();

    private string Label()
    {
        var server = _shell.Connected?.State is { } state ? state.Server ?? state.State.ToString() : "not connected";
        return _shell.WorkingPath.Current is { } path ? $"[{server} {path}] " : $"[{server}] ";
    }

    public async Task<int> RunAsync(string line)
    {
        try
        {
            // Ctrl+C ends the command, and not the prompt.
            return await _signals.RunPartAsync(stop => _shell.Settings.ZkCli is { } zkCli
                ? zkCli.RunAsync(_lines, LineWords.Split(line), stop)
                : CommandRunner.RunAsync(_lines, LineWords.Split(line), stop));
        }
        catch (FormatException e)
        {
            _shell.Console.Error(e.Message);
            return ExitCode.Usage;
        }
    }

    private IEnumerable<Command> Own()
    {
        foreach (var command in _shell.WorkingPath.Commands(_shell))
            yield return command;
        var servers = ShellCommands.Last<string?>("servers");
        var again = "Connect to servers, or to the same ones again.\nconnect zk1:2181,zk2:2181/app";
        yield return _shell.Define("connect", again, async invocation =>
        {
            await _shell.CloseAsync();
            _shell.Settings.ZkCli?.IsClosed = false;
            if (invocation.Parsed.GetValue(servers) is { } others)
                (_shell.Settings.Server, _shell.WorkingPath.Current) = (others, null);
            var client = await invocation.ConnectAsync();
            _shell.Console.Line($"connected to {client.State.Server}, session {client.Session}");
        }, servers);
        yield return _shell.Define("close", "End the session.", _ =>
        {
            _shell.Settings.ZkCli?.IsClosed = true;
            return _shell.CloseAsync().AsTask();
        });
        yield return new PastCommands().History(_shell, () =>
        {
            foreach (var (number, line) in _history.Last(11))
                _shell.Console.Line($"{number} - {line}");
        });
        yield return UndeleteCommand.Create(_shell);
        var which = new Argument<int>("number");
        yield return _shell.Define("redo", "Repeat a command from the history.\nredo 3", async invocation =>
        {
            var line = _history[invocation.Get(which)] ?? throw new UsageException("Command index out of range");
            if (line.TrimStart().StartsWith("redo", StringComparison.Ordinal))
                throw new UsageException("No redoing redos");
            invocation.ExitCode = await RunAsync(line);
        }, which);
        yield return _shell.Define(
            "version", "Show this program's version.",
            _ => _shell.Console.Line(_shell.IsZkCli
                ? $"ZooKeeper CLI version: {ServerCounters.FullVersion}"
                : $"quoll {ServerCounters.OwnVersion}"));
        var quit = _shell.Define("quit", "Exit the shell.", _ => _isOver = true);
        quit.Aliases.Add("exit");
        yield return quit;
        var about = ShellCommands.Last<string?>("command");
        var help = new Command("help", "List the commands, or show the help of one.\nhelp get") { about };
        help.SetAction((parsed, stop) =>
            CommandRunner.RunAsync(_lines, parsed.GetValue(about) is { } name ? [name, "--help"] : ["--help"], stop));
        yield return help;
    }
}
