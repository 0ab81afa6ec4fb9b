using System.CommandLine;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>The flags of <c>cron</c> for one job. Each change prints the status once it has taken effect.</summary>
internal sealed class CronActions
{
    private readonly Option<bool> _pause = new("--pause")
    {
        Description = "Start no further run of this job, and skip its times. A run in progress continues.",
    };

    private readonly Option<bool> _resume = new("--resume") { Description = "End the pause of this job." };

    private readonly Option<bool> _runNow = new("--run-now")
    {
        Description = "Start a run of this job on its leader. Does not wait for the run's end.",
    };

    private readonly Option<bool> _runs = new("--runs")
    {
        Description = "List the latest runs and failures of this job, with their durations and reasons.",
    };

    public Option<bool>[] Flags => [_pause, _resume, _runNow, _runs];

    public async Task RunAsync(Invocation invocation, Option<bool> action, string path)
    {
        var control = new JobControl(await invocation.ConnectAsync(), path);
        await (action == _runs ? CronRuns.ShowAsync(invocation, control) : ChangeAsync(invocation, action, control));
    }

    private async Task ChangeAsync(Invocation invocation, Option<bool> action, JobControl control)
    {
        var stop = invocation.Stop;
        JobStatus status;
        try
        {
            status = await (action == _pause ? control.PauseAsync(stop)
                : action == _resume ? control.ResumeAsync(stop)
                : control.RunNowAsync(stop));
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            throw new ShellException(e.Message);
        }
        catch (ZooKeeperException e) when (e is { Error: ErrorCode.NoAuth, Outcome: RequestOutcome.Unknown })
        {
            throw new ShellException(e.Message);
        }
        catch (OperationCanceledException)
        {
            invocation.Console.Note($"Interrupted, but {action.Name} may still take effect. Check the job's status.");
            throw;
        }

        CronStatus.Show(invocation, [status]);
        if (action == _pause && status is { IsRunning: true, Record.Last: { } run })
            invocation.Console.Note($"The run for {run.Due:u} continues ({run.By}).");

        if (action == _resume && status.Next <= DateTimeOffset.UtcNow)
            invocation.Console.Note("A run is owed. The leader starts it, unless it is later than the maximum delay.");
    }
}
