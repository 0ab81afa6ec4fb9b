using System.CommandLine;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Quoll.Client;
using Quoll.Testing;

namespace Quoll.Samples;

/// <summary>
/// A program with a demonstration and several roles. Without arguments it runs the demonstration, on three servers inside this process, and
/// starts a process of the same program for each role. With the name of a role it runs that role, so that users can start, kill and watch
/// it by hand. <c>--connect</c> names other servers, of any ZooKeeper.
/// </summary>
/// <param name="description">The purpose of the program, for its help.</param>
/// <param name="demonstration">Runs when no role is named.</param>
public sealed class Sample(string description, Func<SampleRun, Task> demonstration)
{
    // Time for all started processes to exit, and to kill those that do not.
    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(10);

    private readonly Option<string?> _connect = new("--connect")
    {
        Description = "The servers, as host:port,host:port/chroot. By default three are started inside this process.",
        Recursive = true,
    };

    private readonly Option<double> _timeout = new("--session-timeout")
    {
        Description = "The session timeout in seconds: how long a process may be silent before the servers consider it dead.",
        DefaultValueFactory = _ => 5,
        Recursive = true,
    };

    private readonly Option<bool> _attended = new("--attended")
    {
        Description = "Exit when standard input is closed. The process that starts this one holds the other end.",
        Hidden = true,
        Recursive = true,
    };

    private readonly List<Command> _roles = [];

    /// <summary>Adds a role that a process can run.</summary>
    /// <param name="name">The name on the command line.</param>
    /// <param name="does">What the role does, for the help.</param>
    /// <param name="run">Runs the role; ends when <see cref="SampleRun.Stop"/> fires.</param>
    /// <param name="arguments">The names of the role's arguments, in order.</param>
    public Sample WithRole(string name, string does, Func<SampleRun, Task> run, params string[] arguments)
    {
        var command = new Command(name, does);
        var given = Array.ConvertAll(arguments, argument => new Argument<string>(argument));
        foreach (var argument in given)
            command.Arguments.Add(argument);
        command.SetAction((parsed, stop) => RunAsync(
            parsed.GetValue(_connect), parsed, Array.ConvertAll(given, argument => parsed.GetRequiredValue(argument)), run, stop));
        _roles.Add(command);
        return this;
    }

    /// <summary>Runs the role that the command line names, or the demonstration.</summary>
    public Task<int> RunAsync(string[] args)
    {
        var root = new RootCommand(description) { _connect, _timeout, _attended };
        root.SetAction((parsed, stop) => RunAsync(parsed.GetValue(_connect), parsed, [], DemonstrateAsync, stop));
        foreach (var role in _roles)
            root.Subcommands.Add(role);

        // A word such as @daily is an argument, and not the name of a file with further words.
        return root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null })
            .InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = EndsWithin });
    }

    private async Task DemonstrateAsync(SampleRun run)
    {
        if (!run.HasOwnServers)
            await run.OpenAsync();
        await demonstration(run);
    }

    private async Task<int> RunAsync(
        string? connect, ParseResult parsed, string[] arguments, Func<SampleRun, Task> run, CancellationToken stop)
    {
        await using var ensemble = connect is null
            ? await TestEnsemble.StartAsync(new TestEnsembleOptions { Servers = 3, ListenOnLoopback = true }, stop)
            : null;
        if (ensemble is not null)
            Console.WriteLine($"Three servers run in this process: --connect {ensemble.LoopbackConnectionString}");
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);

        // Closing the terminal stops the program like Ctrl+C.
        using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            ending.Cancel();
        });
        var input = Channel.CreateBounded<string>(16);
        _ = ReadInputAsync(input.Writer, parsed.GetValue(_attended) ? ending : null);
        await using var fleet = new Fleet();
        try
        {
            await run(new SampleRun
            {
                ConnectionString = connect ?? ensemble!.LoopbackConnectionString,
                HasOwnServers = connect is null,
                SessionTimeout = TimeSpan.FromSeconds(parsed.GetValue(_timeout)),
                Arguments = arguments,
                Input = input.Reader,
                Fleet = fleet,
                Stop = ending.Token,
            });
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The normal end.
        }
        catch (ZooKeeperException e)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }

        return 0;
    }

    private static async Task ReadInputAsync(ChannelWriter<string> lines, CancellationTokenSource? ending)
    {
        // Console.In would block the calling thread.
        using var input = new StreamReader(Console.OpenStandardInput());
        while (await input.ReadLineAsync() is { } line)
            await lines.WriteAsync(line);
        lines.Complete();
        if (ending is not null)
            await ending.CancelAsync();
    }
}
