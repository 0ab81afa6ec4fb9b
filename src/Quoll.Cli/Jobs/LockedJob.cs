using System.ComponentModel;
using System.Globalization;
using Quoll.Cli.Platform;
using Quoll.Recipes;

namespace Quoll.Cli;

/// <summary>The program of <c>lock</c> or <c>elect</c>, with the processes that it starts.</summary>
internal sealed class LockedJob : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Ctrl+C reaches the program and this process, but the program's exit may be noticed first.</summary>
    private static readonly TimeSpan SignalDelay = TimeSpan.FromMilliseconds(200);

    private readonly LockHandle _held;
    private readonly IChildProcess _program;

    /// <summary>Null if the system cannot list them. Then only the program's own end is awaited.</summary>
    private readonly JobProcesses? _processes;

    private LockedJob(LockHandle held, ProgramStart start)
    {
        _held = held;
        _processes = ProcessEntry.CanList ? new JobProcesses(start) : null;
        _program = _processes?.Program ?? IChildProcess.Start(start);
    }

    private bool HasProcesses => _processes?.MayRun ?? !_program.Exit.IsCompleted;

    /// <summary>Runs a job until its program ends, the lock is lost, or the caller stops it.</summary>
    /// <remarks>Call <see cref="EndSignals.ProtectJob"/> first, or a signal can leave the job running.</remarks>
    /// <param name="held">The lock, which the caller releases afterwards.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="shell">The shell that runs the command.</param>
    /// <param name="warn">Gets the warnings.</param>
    /// <param name="variables">Environment variables for the program, besides those that describe the lock.</param>
    /// <param name="session">Whether the program shares the caller's terminal and process group.</param>
    /// <param name="stop">Stops the job.</param>
    /// <exception cref="UsageException">The program cannot be started.</exception>
    /// <exception cref="ShellException">Some processes of the job could not be stopped.</exception>
    public static async Task<LockedJobResult> RunAsync(
        LockHandle held, string[] command, ShellContext shell, Action<string> warn,
        IEnumerable<KeyValuePair<string, string>> variables, ProgramSession session, CancellationToken stop)
    {
        try
        {
            var start = new ProgramStart(ProgramSearch.Find(command[0]), command, shell.IsInteractive)
            {
                Session = session,
                Variables = new Dictionary<string, string>(variables)
                {
                    ["QUOLL_FENCING_TOKEN"] = held.FencingToken.ToString(CultureInfo.InvariantCulture),
                    ["QUOLL_PATH"] = held.Path,
                },
            };
            using var job = new LockedJob(held, start);
            if (job._processes is { AdoptsOrphans: false })
            {
                warn("Warning: this system refuses PR_SET_CHILD_SUBREAPER, so children that outlive "
                    + $"{command[0]} cannot be stopped. In a script, start the job with exec.");
            }

            if (await job.EndsByItselfAsync(stop))
            {
                // A script that a signal has killed did not mean to leave its workers behind. ssh fails with 255.
                if (await job._program.Exit is > 128 and <= 192)
                    await job.StopAsync();
                return new LockedJobResult(LockedJobEnd.ByItself, await job._program.Exit);
            }

            await job.StopAsync();
            var end = stop.IsCancellationRequested ? LockedJobEnd.Stopped : LockedJobEnd.LockLost;
            return new LockedJobResult(end, await job._program.Exit);
        }
        catch (Win32Exception e)
        {
            throw new UsageException($"{command[0]}: {e.Message}");
        }
    }

    public void Dispose() => ((IDisposable?)_processes ?? _program).Dispose();

    private static async Task<bool> CompletesAsync(Task wait)
    {
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (wait.IsCanceled)
            return false;
        await wait;
        return true;
    }

    private async Task<bool> EndsByItselfAsync(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_held.Lost, stop);
        return await CompletesAsync(_program.Exit.WaitAsync(end.Token))
            && (!HasProcesses || await CompletesAsync(Task.Delay(SignalDelay, stop)));
    }

    // The program gets SIGTERM first, so that it can stop its children in its own order. Windows has no such signal.
    private async Task StopAsync()
    {
        using var timeout = new CancellationTokenSource(ProcessSignals.CanAskToEnd ? Timeout : TimeSpan.Zero);

        // A lock counts as lost one margin before another client can have it.
        using var danger = new CancellationTokenSource();
        await using var whenLost = _held.Lost.Register(() => danger.CancelAfter(_held.Session.Margin / 2));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, danger.Token);

        _processes?.BeginStop();
        ProcessSignals.TryAskToEnd(_program);
        if (await CompletesAsync(_program.Exit.WaitAsync(deadline.Token)))
        {
            _processes?.Terminate();
            if (await CompletesAsync(UntilGoneAsync(null, deadline.Token)))
                return;
        }

        await KillAsync();
    }

    private async Task KillAsync()
    {
        if (_processes is null)
        {
            _program.Kill();
            await _program.Exit;
            return;
        }

        // The signal is repeated, because a process may start another one before it dies.
        using var timeout = new CancellationTokenSource(Timeout);
        if (await CompletesAsync(UntilGoneAsync(_processes.Kill, timeout.Token)))
            return;
        var survivors = _processes.List().Select(process => $"{process.Id} ({process.Name})")
            .DefaultIfEmpty("some that keep starting new ones");
        throw new ShellException(
            $"Cannot stop these processes of the job: {string.Join(", ", survivors)}. They may belong to another "
            + $"user, as under sudo. Stop them now, because another client can take {_held.Path} while they run.");
    }

    private async Task UntilGoneAsync(Action? repeat, CancellationToken deadline)
    {
        while (HasProcesses)
        {
            repeat?.Invoke();
            await Task.Delay(PollInterval, deadline);
        }
    }
}
