using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Recipes.Queueing;

namespace Quoll.Jobs;

/// <summary>
/// The work of a job's leader. A run starts only after the server has confirmed the write that marks it as running and
/// moves <see cref="JobRecord.Next"/> past it. So no later leader can start the same attempt again.
/// </summary>
internal sealed class JobTerm(ZooKeeperClient client, JobPlan plan, JobWork work, ILogger logger, LockHandle leadership)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(5);

    /// <summary>Timers do not notice when a clock is set, so the leader reads the server's clock this often.</summary>
    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);

    /// <summary>A run that is further ahead was recorded while the clocks were wrong.</summary>
    private static readonly TimeSpan MaxAhead = TimeSpan.FromHours(1);

    private readonly JobStore _store = new(client, plan, leadership);
    private readonly TimeProvider _clock = client.Options.TimeProvider;

    private enum Decision
    {
        Continue,
        Resign,
    }

    public required string Identity { get; init; }

    /// <summary>Cancels a run, some time after a stop.</summary>
    public required CancellationToken EndOfRun { get; init; }

    /// <summary>
    /// Cancels the writes before and after a run, some time after a stop. These continue when the lock only may be
    /// lost: if the session has survived, the server still accepts them.
    /// </summary>
    public required CancellationToken EndOfWrites { get; init; }

    /// <summary>Leads until this copy resigns, or the token reports a stop or the loss of the lock.</summary>
    public async Task RunAsync(CancellationToken over)
    {
        var decision = Decision.Continue;
        while (decision == Decision.Continue && !over.IsCancellationRequested)
            decision = await StepAsync(over).ConfigureAwait(false);
    }

    private async Task<Decision> StepAsync(CancellationToken over)
    {
        var now = await _store.ReadClockAsync(over).ConfigureAwait(false);
        var ownTime = _clock.GetUtcNow();
        if ((ownTime - now).Duration() > MaxClockDifference)
        {
            logger.ClocksDiffer(plan.Path, ownTime, now);
            return Decision.Resign;
        }

        var record = Update(await _store.ReadAsync(over).ConfigureAwait(false), now);
        await _store.WriteAsync(record, over).ConfigureAwait(false);
        return record.Next <= now
            ? await RunOwedAsync(record, now, over).ConfigureAwait(false)
            : await RetryOrSleepAsync(record, now, over).ConfigureAwait(false);
    }

    // Settles what earlier leaders have left, and applies this copy's schedule. A run that is owed stays owed.
    private JobRecord Update(JobRecord? stored, DateTimeOffset now)
    {
        var (schedule, last) = (plan.Schedule, stored?.Last);
        if (last is { Outcome: JobOutcome.Running })
        {
            last = last.End(JobResult.LockLost, now);
            logger.Interrupted(null, plan.Path, last.Due, last.Attempt, last.Detail);
        }

        if (last is not null && last.Due - now > MaxAhead)
        {
            logger.Discarded(plan.Path, last.Due, now);
            last = null;
        }

        var next = schedule.NextAfter(last?.Due > now ? last.Due : now);
        stored ??= new JobRecord { Schedule = schedule.Text, TimeZone = schedule.TimeZone, Next = next };
        return stored with
        {
            Schedule = schedule.Text,
            TimeZone = schedule.TimeZone,
            Next = stored.Next <= now ? stored.Next : next,
            LastSuccess = stored.LastSuccess - now > MaxAhead ? null : stored.LastSuccess,
            Last = last,
        };
    }

    private async Task<Decision> RunOwedAsync(JobRecord record, DateTimeOffset now, CancellationToken over)
    {
        var (due, next) = (plan.Schedule.LatestUntil(now, record.Next), plan.Schedule.NextAfter(now));
        if (due > record.Next)
            logger.Skipped(plan.Path, record.Next, due);
        if (now - due <= plan.MaxDelay)
        {
            var running = record with { Next = next, Last = NewRun(due, 1, now) };
            return await RunOnceAsync(record, running, over).ConfigureAwait(false);
        }

        var missed = NewRun(due, 0, null).End(new JobResult(JobOutcome.Missed, "no copy could start it in time"), now);
        await _store.WriteAsync(record with { Next = next, Last = missed }, over).ConfigureAwait(false);
        logger.Missed(plan.Path, due, plan.MaxDelay);
        return Decision.Continue;
    }

    private async Task<Decision> RetryOrSleepAsync(JobRecord record, DateTimeOffset now, CancellationToken over)
    {
        var sleep = Shorter(record.Next - now, MaxSleep);
        if (record.Last is { Outcome: JobOutcome.Failed or JobOutcome.Interrupted } last
            && last.Attempt < plan.Attempts)
        {
            var untilRetry = RetryPause - (now - (last.Ended ?? last.Due));
            if (untilRetry <= TimeSpan.Zero)
            {
                var running = record with { Last = NewRun(last.Due, last.Attempt + 1, now) };
                return await RunOnceAsync(record, running, over).ConfigureAwait(false);
            }

            sleep = Shorter(sleep, untilRetry);
        }

        // The requests since the reading of the clock may have waited for a server.
        var left = now + sleep - _store.Now;
        if (left > TimeSpan.Zero)
            await Background.PauseAsync(left, _clock, over).ConfigureAwait(false);
        return Decision.Continue;
    }

    private async Task<Decision> RunOnceAsync(JobRecord before, JobRecord running, CancellationToken over)
    {
        over.ThrowIfCancellationRequested();
        await _store.WriteAsync(running, EndOfWrites).ConfigureAwait(false);
        if (leadership.IsLost || over.IsCancellationRequested)
        {
            // The run has not begun, so the next leader may have it.
            await _store.WriteAsync(before, EndOfWrites).ConfigureAwait(false);
            return Decision.Resign;
        }

        var run = running.Last!;
        var result = await WorkAsync(run).ConfigureAwait(false);
        var hasSucceeded = result.Outcome == JobOutcome.Succeeded;
        var ended = running with
        {
            Last = run.End(result, _store.Now),
            LastSuccess = hasSucceeded ? run.Due : running.LastSuccess,
        };
        await _store.WriteAsync(ended, EndOfWrites).ConfigureAwait(false);
        return hasSucceeded ? Decision.Continue : Decision.Resign;
    }

    private async Task<JobResult> WorkAsync(JobRun run)
    {
        // A hold fires as early as the lock's own token, and the client logs the exceptions of its callbacks.
        using var hold = leadership.Session.Hold();
        using var onLoss = leadership.Lost.Register(hold.Lose);
        using var onStop = EndOfRun.Register(hold.Lose);
        logger.Starts(plan.Path, run.Due, run.Attempt);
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
            result = new JobResult(JobOutcome.Failed, $"{e.GetType().Name}: {e.Message}");
            error = e is OperationCanceledException && hold.IsLost ? null : e;
        }

        if (hold.IsLost)
            result = EndOfRun.IsCancellationRequested ? JobResult.Stopped : JobResult.LockLost;
        if (result.Outcome == JobOutcome.Succeeded)
            logger.Succeeded(plan.Path, run.Due, run.Attempt);
        else if (result.Outcome == JobOutcome.Failed)
            logger.Failed(error, plan.Path, run.Due, run.Attempt, result.Detail);
        else
            logger.Interrupted(error, plan.Path, run.Due, run.Attempt, result.Detail);
        return result;
    }

    private JobRun NewRun(DateTimeOffset due, int attempt, DateTimeOffset? started) => new()
    {
        Due = due,
        Attempt = attempt,
        By = Identity,
        Token = leadership.FencingToken,
        Started = started,
        Outcome = JobOutcome.Running,
    };

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
