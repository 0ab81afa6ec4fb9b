using System.CommandLine;
using Quoll.Cli;
using Quoll.Cli.Backups;

namespace Quoll.Interop.Backups;

/// <summary>Runs commands within the test's process, which is fast enough for hundreds of them.</summary>
internal sealed record InProcessShell(string Address)
{
    /// <summary>If set, the command has a terminal, and waits for this between its plan and its writes.</summary>
    public Func<Task>? AfterPlan { get; init; }

    public string Input { get; init; } = "";

    public async Task<(int Code, string Output, string Errors)> RunAsync(string line)
    {
        await using StringWriter output = new(), errors = new PlanWatcher(AfterPlan);
        using var input = new StringReader(Input);
        var (settings, root) = (new ShellSettings(), new RootCommand());
        var console = new ShellConsole(output, errors, input, isTerminal: AfterPlan is not null);
        await using var shell = new ShellContext(settings, console);
        Command[] all = [.. CommandList.All(shell), RestoreCommand.Create(shell), UndeleteCommand.Create(shell)];
        foreach (var command in all)
        {
            settings.AddTo(command);
            root.Subcommands.Add(command);
        }

        string[] words = [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--server", Address, "--yes"];
        var code = await Task.Run(() => CommandRunner.RunAsync(root, words, CancellationToken.None));
        return (code, output.ToString(), errors.ToString());
    }

    public async Task<(string Output, string Errors)> DoAsync(string line)
    {
        var (code, output, errors) = await RunAsync(line);
        Assert.True(code == 0, $"quoll {line}: {code}\n{output}{errors}");
        return (output, errors);
    }

    private sealed class PlanWatcher(Func<Task>? afterPlan) : StringWriter
    {
        public override void Write(string? value)
        {
            base.Write(value);
            if (afterPlan is not null && value?.Contains("Versions, zxids and times", StringComparison.Ordinal) == true)
                Task.Run(afterPlan).GetAwaiter().GetResult();
        }
    }
}
