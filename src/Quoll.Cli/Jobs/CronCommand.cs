using System.CommandLine;
using Quoll.Jobs;

namespace Quoll.Cli;

/// <summary><c>cron</c>: checks its command line, and then runs a copy of a job or shows the status of jobs.</summary>
internal sealed class CronCommand(ShellContext shell)
{
    private const string Help =
        "Run a program on a schedule, on one of several hosts; without a program, show the status of such jobs.\n"
        + "quoll cron /jobs/report --schedule '30 2 * * *' --time-zone UTC -- ./report.sh\n"
        + "quoll cron /jobs\n"
        + "quoll cron /jobs/report --runs\n"
        + "quoll cron /jobs/report --pause";

    private static readonly JobOptions Defaults = new();

    private readonly Argument<string> _path = ShellCommands.Path(shell);

    private readonly Argument<string[]> _program = new("command")
    {
        Arity = ArgumentArity.ZeroOrMore,
        Description = "After --, the program and its arguments. The program receives the scheduled time in QUOLL_DUE, "
            + "and the fencing token in QUOLL_FENCING_TOKEN.",
    };

    private readonly Option<string> _schedule = ShellCommands.Value<string>(
        "--schedule", "In quotes: five fields as in a crontab, six that begin with seconds, or a macro like @daily.",
        "schedule");

    private readonly Option<string> _zone = ShellCommands.Value<string>(
        "--time-zone", "The time zone of the schedule, such as Europe/Berlin. Default: UTC.", "zone");

    private readonly Option<TimeSpan?> _maxDelay =
        ShellCommands.Time("--max-delay", "How late a run may start, as after an outage. Default: 1h.");

    private readonly Option<int> _attempts = ShellCommands.Number(
        "--attempts", "How often a scheduled time may start if its runs fail or are interrupted.", Defaults.Attempts);

    private readonly Option<TimeSpan?> _runTimeout =
        ShellCommands.Time("--run-timeout", "Stop a run after this time, and count it as failed. Default: no limit.");

    private readonly Option<TimeSpan?> _stopTimeout =
        ShellCommands.Time("--stop-timeout", "How long a run may go on after SIGTERM or Ctrl+C. Default: 15s.");

    private readonly Option<string> _containers = RunCommands.ContainersBelow();
    private readonly CronActions _actions = new();

    private Option[] JobFlags => [_schedule, _zone, _maxDelay, _attempts, _runTimeout, _stopTimeout, _containers];

    public Command Create() => shell.Define("cron", Help, RunAsync, [_path, _program, .. JobFlags, .. _actions.Flags]);

    private Task RunAsync(Invocation invocation)
    {
        var given = Array.Find(JobFlags, flag => invocation.Parsed.GetResult(flag) is { Implicit: false });
        if (Array.FindAll(_actions.Flags, invocation.Get) is [var action, .. var others])
        {
            if (others is [var other, ..])
                throw new UsageException($"Use either {action.Name} or {other.Name}.");
            if (given is not null || invocation.Get(_program) is [_, ..])
                throw new UsageException($"{action.Name} takes only the job's path, without a program or its options.");
            return _actions.RunAsync(invocation, action, invocation.Get(_path));
        }

        if (invocation.Get(_program) is [_, ..] command)
        {
            var hasZone = invocation.Get(_zone) is not null;
            var copy = new CronCopy(command, invocation, PlanOf(invocation)) { HasZone = hasZone };
            return copy.RunAsync(RunCommands.ClientOf(invocation, _containers));
        }

        if (given is not null)
        {
            throw new UsageException($"{given.Name} needs a program, as in: -- ./report.sh. "
                + $"To see the status of jobs, leave {given.Name} out.");
        }

        return CronStatus.ShowAsync(invocation, invocation.Get(_path));
    }

    private JobPlan PlanOf(Invocation invocation)
    {
        var schedule = invocation.Get(_schedule)
            ?? throw new UsageException($"The program needs a schedule, as in: {_schedule.Name} '30 2 * * *'.");
        var options = new JobOptions
        {
            TimeZone = invocation.Get(_zone) ?? Defaults.TimeZone,
            MaxDelay = invocation.Get(_maxDelay) ?? Defaults.MaxDelay,
            Attempts = invocation.Get(_attempts),
            RunTimeout = invocation.Get(_runTimeout),
            StopTimeout = invocation.Get(_stopTimeout),
        };

        // The library's messages would name its properties.
        if (options.MaxDelay < JobPlan.LowestLimit)
            throw new UsageException($"{_maxDelay.Name} must be at least one second.");
        if (options.Attempts < 1)
            throw new UsageException($"{_attempts.Name} must be 1 or more.");
        if (options.RunTimeout < JobPlan.LowestLimit)
            throw new UsageException($"{_runTimeout.Name} must be at least one second.");
        return JobPlan.Create(invocation.Get(_path), schedule, options);
    }
}
