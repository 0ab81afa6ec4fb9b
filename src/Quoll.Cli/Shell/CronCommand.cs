using System.CommandLine;
using Quoll.Jobs;

namespace Quoll.Cli.Shell;

/// <summary><c>cron</c>: checks its command line, and then runs a copy of a job or shows the status of jobs.</summary>
internal sealed class CronCommand(ShellContext shell)
{
    private const string Help =
        "Run a program on a schedule, on one of several hosts; without a program, show the status of such jobs.\n"
        + "quoll cron /jobs/report --schedule '30 2 * * *' -- ./report.sh\n"
        + "quoll cron /jobs";

    private static readonly JobOptions Defaults = new();

    private readonly Argument<string> _path = ShellCommands.Path(shell);

    private readonly Argument<string[]> _program = new("command")
    {
        Arity = ArgumentArity.ZeroOrMore,
        Description = "After --, the program and its arguments. The program receives the scheduled time in QUOLL_DUE, "
            + "and the fencing token in QUOLL_FENCING_TOKEN.",
    };

    private readonly Option<string> _schedule = ShellCommands.Value<string>(
        "--schedule", "Five fields as in a crontab, in quotes, or a macro such as @daily.", "schedule");

    private readonly Option<string> _zone = ShellCommands.Value<string>(
        "--time-zone", "The time zone of the schedule, such as Europe/Berlin. Default: UTC.", "zone");

    private readonly Option<TimeSpan?> _maxDelay =
        ShellCommands.Time("--max-delay", "How late a run may start, as after an outage. Default: 1h.");

    private readonly Option<int> _attempts = ShellCommands.Number(
        "--attempts", "How often a scheduled time may start if its runs fail or are interrupted.", Defaults.Attempts);

    private readonly Option<string> _containers = RunCommands.ContainersBelow();

    private Option[] JobFlags => [_schedule, _zone, _maxDelay, _attempts, _containers];

    public Command Create() => shell.Define("cron", Help, RunAsync, [_path, _program, .. JobFlags]);

    private Task RunAsync(Invocation invocation)
    {
        if (invocation.Get(_program) is [_, ..] command)
        {
            var plan = PlanOf(invocation);
            var copy = new CronCopy(command, invocation);
            return copy.RunAsync(RunCommands.ClientOf(invocation, _containers), plan);
        }

        if (Array.Find(JobFlags, flag => invocation.Parsed.GetResult(flag) is { Implicit: false }) is { } given)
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
        };

        // The library's messages would name its properties.
        if (options.MaxDelay < JobPlan.LowestMaxDelay)
            throw new UsageException($"{_maxDelay.Name} must be at least one second.");
        if (options.Attempts < 1)
            throw new UsageException($"{_attempts.Name} must be 1 or more.");
        return JobPlan.Create(invocation.Get(_path), schedule, options);
    }
}
