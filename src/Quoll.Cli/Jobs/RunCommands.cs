using System.CommandLine;
using Quoll.Cli.Platform;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Recipes.Requests;

namespace Quoll.Cli;

/// <summary>Commands that run a program while they hold a lock or lead.</summary>
internal static class RunCommands
{
    private static readonly TimeSpan OutageReportInterval = TimeSpan.FromMinutes(1);

    public static IEnumerable<Command> All(ShellContext shell) => [Lock(shell), Elect(shell)];

    /// <summary>Waits for leadership, also through an outage.</summary>
    /// <remarks>The cause is reported, because a revoked key looks like an outage, but needs an operator.</remarks>
    public static async Task<LockHandle> CampaignAsync(
        ZooKeeperClient client, string path, Action<string> report, CancellationToken stop)
    {
        var (election, pauses) = (new LeaderElection(client, path), new RetryPauses(client));
        var clock = client.Options.TimeProvider;
        long? reportedAt = null;
        while (true)
        {
            try
            {
                return await election.CampaignAsync(stop);
            }
            catch (ZooKeeperException e) when (e.IsTransient())
            {
                stop.ThrowIfCancellationRequested();
                if (reportedAt is not { } last || clock.GetElapsedTime(last) >= OutageReportInterval)
                {
                    reportedAt = clock.GetTimestamp();
                    report($"Cannot join the election at {path}; still trying. {Errors.Explain(e, client)}");
                }
            }

            await pauses.PauseAsync(stop);
        }
    }

    private static Argument<string[]> Program() => new("command")
    {
        Arity = ArgumentArity.OneOrMore,
        Description =
            "After --, the program and its arguments. The program receives the fencing token in QUOLL_FENCING_TOKEN.",
    };

    public static Option<string> ContainersBelow() => new("--containers-below")
    {
        HelpName = "paths",
        Description =
            "Create missing parents as container znodes if they are below one of these comma-separated paths. "
            + "Default: the environment variable "
            + $"{ContainerPaths.Variable}.",
    };

    /// <summary>Returns the client with its <c>--containers-below</c>, and does not wait for a session.</summary>
    public static ZooKeeperClient ClientOf(Invocation invocation, Option<string> containers)
    {
        if (invocation.Get(containers) is not { } text)
            return invocation.Shell.ClientFor(invocation.Parsed);
        var paths = ContainerPaths.Parse(text);
        if (ContainerPaths.FirstInvalid(paths) is { } invalid)
            throw new UsageException($"{containers.Name}: expected a path such as /jobs, but got '{invalid}'.");
        return invocation.Shell.ClientFor(invocation.Parsed).WithContainersBelow(paths);
    }

    private static async Task<ZooKeeperClient> ConnectAsync(Invocation invocation, Option<string> containers)
    {
        var client = ClientOf(invocation, containers);
        await client.GetSessionAsync(invocation.Stop);
        var refusal = await WhyNotSharedAsync(invocation, client, invocation.Stop);
        return refusal is null ? client : throw new UsageException(refusal);
    }

    /// <summary>The package starts a standalone server on each host, and crond and sudo drop the variable.</summary>
    public static async Task<string?> WhyNotSharedAsync(Invocation call, ZooKeeperClient client, CancellationToken stop)
    {
        var hasPackage = Directory.Exists(Path.GetDirectoryName(LocalConfigFile.Packaged));
        if (!hasPackage || call.Shell.Settings.NamesServer(call.Parsed) || !await IsStandaloneAsync(client, stop))
            return null;
        return "Name the servers that all hosts share, with --server or QUOLL_SERVER. This host has a standalone "
            + "server, so each host would run the program. To coordinate only this host, pass --server 127.0.0.1.";
    }

    public static async Task<bool> IsStandaloneAsync(ZooKeeperClient client, CancellationToken stop)
    {
        try
        {
            return (await client.GetConfigAsync(stop)).Data.Length == 0;
        }
        catch (ZooKeeperException e) when (e.Error is ErrorCode.NoAuth or ErrorCode.NoNode)
        {
            return false;   // the package's server shows its empty list of members to everybody
        }
    }

    private static Command Lock(ShellContext shell)
    {
        var (path, program, containers) = (ShellCommands.Path(shell), Program(), ContainersBelow());
        var wait = ShellCommands.Time("--wait", "Stop waiting for the lock after this time.");
        var conflict = ShellCommands.Number(
            "--conflict-exit-code", "The exit code if the lock is still busy after --wait.", ExitCode.Refused, "code");
        var help = "Run a program while holding a lock; stop the program if the lock is lost.\n"
            + "quoll lock /locks/backup -- ./backup.sh";
        return shell.Define("lock", help, async invocation =>
        {
            if (invocation.Get(conflict) is < 0 or > 255)
                throw new UsageException($"{conflict.Name} must be from 0 to 255.");
            var theLock = new DistributedLock(await ConnectAsync(invocation, containers), invocation.Get(path));
            var held = invocation.Get(wait) is { } timeout
                ? await theLock.TryAcquireAsync(timeout, invocation.Stop)
                : await theLock.AcquireAsync(invocation.Stop);
            if (held is null)
            {
                // With 0, a busy lock is no error, and cron must have no output to mail.
                invocation.ExitCode = invocation.Get(conflict);
                if (invocation.ExitCode != ExitCode.Clean)
                    invocation.Console.Error($"Timed out waiting for the lock {theLock.Path}.");
                return;
            }

            var (end, code) = await RunAndReleaseAsync(held, invocation.Get(program), invocation);
            if (end == LockedJobEnd.LockLost)
                throw new ShellException(Ended("the lock", held, invocation.Get(program)));
            invocation.ExitCode = code;
        }, path, program, wait, conflict, containers);
    }

    private static Command Elect(ShellContext shell)
    {
        var (path, program, containers) = (ShellCommands.Path(shell), Program(), ContainersBelow());
        var help =
            "Run a program as the elected leader; if leadership is lost, stop the program until re-elected.\n"
            + "quoll elect /leaders/indexer -- ./indexer.sh";
        return shell.Define("elect", help, async invocation =>
        {
            // Only this first session is required, so that a wrong address is an error.
            var client = await ConnectAsync(invocation, containers);
            while (true)
            {
                var leadership =
                    await CampaignAsync(client, invocation.Get(path), invocation.Console.Error, invocation.Stop);
                var (end, code) = await RunAndReleaseAsync(leadership, invocation.Get(program), invocation);
                if (end != LockedJobEnd.LockLost)
                {
                    invocation.ExitCode = code;
                    return;
                }

                invocation.Console.Error(Ended("leadership", leadership, invocation.Get(program)));
            }
        }, path, program, containers);
    }

    // The protection includes the release. Otherwise a second signal could leave the lock until the session expires.
    private static async Task<LockedJobResult> RunAndReleaseAsync(
        LockHandle held, string[] command, Invocation invocation)
    {
        using var protection = EndSignals.OfProcess.ProtectJob(invocation.Console.Note);
        var (shell, stop) = (invocation.Shell, invocation.Stop);
        await using (held)
            return await LockedJob.RunAsync(
                held, command, shell, shell.Console.Note, [], ProgramSession.OfCaller, stop);
    }

    private static string Ended(string what, LockHandle lost, string[] command) =>
        $"Lost {what} at {lost.Path}, so {command[0]} was stopped.";
}
