using System.CommandLine;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Recipes;

namespace Quoll.Cli.Shell;

/// <summary>Commands that run a program while they hold a lock or lead.</summary>
internal static class RunCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Lock(shell), Elect(shell)];

    private static Argument<string[]> Program() => new("command")
    {
        Arity = ArgumentArity.OneOrMore,
        Description =
            "After --, the program and its arguments. The program receives the fencing token in QUOLL_FENCING_TOKEN.",
    };

    private static Option<string> ContainersBelow() => new("--containers-below")
    {
        HelpName = "paths",
        Description =
            "Create missing parents as container znodes if they are below one of these comma-separated paths. "
            + "Default: the environment variable "
            + $"{ContainerPaths.Variable}.",
    };

    private static async Task<ZooKeeperClient> ConnectAsync(Invocation invocation, Option<string> containers)
    {
        if (invocation.Get(containers) is not { } text)
            return await invocation.ConnectAsync();
        var paths = ContainerPaths.Parse(text);
        if (ContainerPaths.FirstInvalid(paths) is { } invalid)
            throw new UsageException($"{containers.Name}: expected a path such as /jobs, but got '{invalid}'.");
        return (await invocation.ConnectAsync()).WithContainersBelow(paths);
    }

    private static Command Lock(ShellContext shell)
    {
        var (path, program, containers) = (ShellCommands.Path(shell), Program(), ContainersBelow());
        var wait = ShellCommands.Time("--wait", "Stop waiting for the lock after this time.");
        var help = "Run a program while holding a lock; stop the program if the lock is lost.\n"
            + "quoll lock /locks/backup -- ./backup.sh";
        return shell.Define("lock", help, async invocation =>
        {
            var theLock = new DistributedLock(await ConnectAsync(invocation, containers), invocation.Get(path));
            var held = invocation.Get(wait) is { } timeout
                ? await theLock.TryAcquireAsync(timeout, invocation.Stop)
                : await theLock.AcquireAsync(invocation.Stop);
            if (held is null)
                throw new ShellException($"Timed out waiting for the lock {theLock.Path}.");
            await using (held)
            {
                invocation.ExitCode = await LockedJob.RunAsync(held, invocation.Get(program), invocation)
                    ?? throw new ShellException(Ended("the lock", held, invocation.Get(program)));
            }
        }, path, program, wait, containers);
    }

    private static Command Elect(ShellContext shell)
    {
        var (path, program, containers) = (ShellCommands.Path(shell), Program(), ContainersBelow());
        var help =
            "Run a program as the elected leader; if leadership is lost, stop the program until re-elected.\n"
            + "quoll elect /leaders/cron -- ./cron.sh";
        return shell.Define("elect", help, async invocation =>
        {
            var election = new LeaderElection(await ConnectAsync(invocation, containers), invocation.Get(path));
            while (true)
            {
                await using var leadership = await election.CampaignAsync(invocation.Stop);
                if (await LockedJob.RunAsync(leadership, invocation.Get(program), invocation) is { } code)
                {
                    invocation.ExitCode = code;
                    return;
                }

                invocation.Console.Error(Ended("leadership", leadership, invocation.Get(program)));
            }
        }, path, program, containers);
    }

    private static string Ended(string what, LockHandle lost, string[] command) =>
        $"Lost {what} at {lost.Path}, so {command[0]} was stopped.";
}
