using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Jobs;

/// <summary>Does a leader's runs: cancels each one when it must end, and reports its result.</summary>
internal sealed class JobWorker(
    ZooKeeperClient client, JobPlan plan, JobWork work, ILogger logger, LockHandle leadership)
{
    /// <summary>Cancels a run, some time after a stop.</summary>
    public required CancellationToken EndOfRun { get; init; }

    public async Task<JobResult> RunAsync(JobRun run)
    {
        var clock = client.Options.TimeProvider;
        var began = clock.GetTimestamp();
        logger.Starts(plan.Path, run.Due, run.Attempt);
        var (result, error) = await WorkAsync(run).ConfigureAwait(false);
        var took = clock.GetElapsedTime(began);
        Telemetry.OnJobRun(plan.Path, JobResult.NameOf(result.Outcome), took);
        if (result.Outcome == JobOutcome.Succeeded)
            logger.Succeeded(plan.Path, run.Due, run.Attempt, took.TotalSeconds);
        else if (result.Outcome == JobOutcome.Failed)
            logger.Failed(error, plan.Path, run.Due, run.Attempt, result.Detail, took.TotalSeconds);
        else
            logger.Interrupted(error, plan.Path, run.Due, run.Attempt, result.Detail);
        return result;
    }

    private async Task<(JobResult Result, Exception? Error)> WorkAsync(JobRun run)
    {
        // A hold fires as early as the lock's own token, and the client logs the exceptions of its callbacks.
        using var hold = leadership.Session.Hold();
        using var onLoss = leadership.Lost.Register(hold.Lose);
        using var onStop = EndOfRun.Register(hold.Lose);
        var limit = plan.RunTimeout ?? Timeout.InfiniteTimeSpan;
        using var timeout = new CancellationTokenSource(limit, client.Options.TimeProvider);
        JobResult? timedOut = null;
        using var onTimeout = timeout.Token.Register(() =>
        {
            logger.TimedOut(plan.Path, run.Due, limit);
            if (!hold.IsLost)
                timedOut = new JobResult(JobOutcome.Failed, $"it took longer than its timeout of {limit}");
            hold.Lose();
        });
        JobResult result;
        Exception? error = null;
        try
        {
            result = await work(run, leadership, hold.Lost).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // A failing job must not end the program. Its exception is logged and recorded.
        catch (Exception e)
#pragma warning restore CA1031
        {
            result = JobResult.OfException(e);
            error = e is OperationCanceledException && hold.IsLost ? null : e;
        }

        if (hold.IsLost)
            result = timedOut ?? (EndOfRun.IsCancellationRequested ? JobResult.Stopped : JobResult.LockLost);
        return (result, error);
    }
}
