using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Jobs;

/// <summary>
/// The work of a job's leader. A run starts only after the server has confirmed the write that marks it as running and
/// moves <see cref="JobRecord.Next"/> past it. So no later leader can start the same attempt again.
/// </summary>
internal sealed class JobTerm(
    ZooKeeperClient client, JobPlan plan, JobWorker worker, ILogger logger, LockHandle leadership)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(5);

    /// <summary>Timers do not notice when a clock is set, so the leader reads the server's clock this often.</summary>
    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);

    /// <summary>A run that is further ahead was recorded while the clocks were wrong.</summary>
    private static readonly TimeSpan MaxAhead = TimeSpan.FromHours(1);

    private readonly JobStore _store = new(client, plan, leadership, logger);
    private readonly TimeProvider _clock = client.Options.TimeProvider;

    private enum Decision
    {
        Continue,
        Resign,
        StepAside,
    }

    public required string Identity { get; init; }

    /// <summary>
    /// Cancels the writes before and after a run, some time after a stop. These continue when the lock only may be
    /// lost: if the session has survived, the server still accepts them.
    /// </summary>
    public required CancellationToken EndOfWrites { get; init; }

    /// <summary>Leads until this copy resigns, or the token reports a stop or the loss of the lock.</summary>
    /// <returns>True if the copy steps aside, because a run has not succeeded.</returns>
    public async Task<bool> RunAsync(CancellationToken over)
    {
        var decision = Decision.Continue;
        while (decision == Decision.Continue && !over.IsCancellationRequested)
            decision = await StepAsync(over).ConfigureAwait(false);
        return decision == Decision.StepAside;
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
        if (!await _store.TryWriteAsync(record, takesRequest: false, over).ConfigureAwait(false))
            return Decision.Continue;

        // No run starts before its time by either clock, because a job may ask its host for the date.
        var isRequested = await _store.HasRequestAsync(over).ConfigureAwait(false);
        var step = new Step(record, now, ownTime, isRequested);
        return record.Next <= step.Present
            ? await HandleOwedAsync(step, over).ConfigureAwait(false)
            : await RunOrSleepAsync(step, over).ConfigureAwait(false);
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

    private async Task<Decision> HandleOwedAsync(Step step, CancellationToken over)
    {
        var (record, present) = (step.Record, step.Present);
        var due = plan.Schedule.LatestUntil(present, record.Next);
        var handled = record with { Next = plan.Schedule.NextAfter(present) };
        if (record.IsPaused)
        {
            if (await _store.TryWriteAsync(handled, takesRequest: false, over).ConfigureAwait(false))
                logger.SkippedInPause(plan.Path, due);
            return Decision.Continue;
        }

        if (due > record.Next)
            logger.Skipped(plan.Path, record.Next, due);
        if (present - due <= plan.MaxDelay)
            return await RunOnceAsync(step, handled with { Last = NewRun(step, due, 1) }, over).ConfigureAwait(false);

        var why = new JobResult(JobOutcome.Missed, "no instance could start it in time");
        var missed = NewRun(step, due, 0).End(why, step.Now) with { Started = null, Deadline = null };
        if (await _store.TryWriteAsync(handled with { Last = missed }, takesRequest: false, over).ConfigureAwait(false))
            logger.Missed(plan.Path, due, plan.MaxDelay);
        return Decision.Continue;
    }

    private async Task<Decision> RunOrSleepAsync(Step step, CancellationToken over)
    {
        var sleep = Shorter(step.Record.Next - step.Present, MaxSleep);
        if (ExtraRunOf(step) is var (run, wait))
        {
            if (wait <= TimeSpan.Zero)
                return await RunOnceAsync(step, step.Record with { Last = run }, over).ConfigureAwait(false);
            sleep = Shorter(sleep, wait);
        }

        await _store.WaitAsync(step.Now + sleep, step.IsRequested, over).ConfigureAwait(false);
        return Decision.Continue;
    }

    // A retry or a requested run, and the time until it may start.
    private (JobRun Run, TimeSpan Wait)? ExtraRunOf(Step step)
    {
        var last = step.Record.Last;
        if (step.Record.IsPaused)
            return null;
        if (last is { Outcome: JobOutcome.Failed or JobOutcome.Interrupted } && MayRepeat(last, step))
        {
            var wait = step.IsRequested ? TimeSpan.Zero : RetryPause - (step.Now - (last.Ended ?? last.Due));
            return (NewRun(step, last.Due, last.Attempt + 1), wait);
        }

        if (!step.IsRequested)
            return null;

        // A requested run gets a second of its own, so that its time stays a unique key.
        var second = DateTimeOffset.FromUnixTimeSeconds(step.Present.ToUnixTimeSeconds());
        var due = last?.Due >= second ? last.Due.AddSeconds(1) : second;
        return (NewRun(step, due, 1), due - step.Present);
    }

    // Retries end at the next scheduled time, even if a pause has skipped that time.
    private bool MayRepeat(JobRun run, Step step) =>
        run.Attempt < plan.Attempts && plan.Schedule.NextAfter(run.Due) > step.Present;

    private async Task<Decision> RunOnceAsync(Step step, JobRecord running, CancellationToken over)
    {
        over.ThrowIfCancellationRequested();
        var run = running.Last!;
        if (!await _store.TryWriteAsync(running, step.IsRequested, EndOfWrites).ConfigureAwait(false)
            && (await _store.ReadAsync(EndOfWrites).ConfigureAwait(false))?.Last != run)
            return Decision.Continue;

        // The run has not begun, so the next leader may have it. A request that was taken cannot be put back.
        if ((leadership.IsLost || over.IsCancellationRequested) && !step.IsRequested)
        {
            await _store.AmendAsync(run, Unclaimed, EndOfWrites).ConfigureAwait(false);
            return Decision.Resign;
        }

        var result = leadership.IsLost ? JobResult.LockLost : await worker.RunAsync(run).ConfigureAwait(false);
        var (ended, hasSucceeded) = (run.End(result, _store.Now), result.Outcome == JobOutcome.Succeeded);
        await _store.AmendAsync(run, Ended, EndOfWrites).ConfigureAwait(false);
        return hasSucceeded ? Decision.Continue : Decision.StepAside;

        JobRecord Unclaimed(JobRecord record) => record with { Next = step.Record.Next, Last = step.Record.Last };

        JobRecord Ended(JobRecord record) =>
            record with { Last = ended, LastSuccess = hasSucceeded ? run.Due : record.LastSuccess };
    }

    private JobRun NewRun(Step step, DateTimeOffset due, int attempt) => new()
    {
        Due = due,
        Attempt = attempt,
        By = Identity,
        Token = leadership.FencingToken,
        Started = step.Now,
        Deadline = step.Latest + plan.RunTimeout,
        Outcome = JobOutcome.Running,
        FailuresBefore = step.Record.Failures,
    };

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>What the leader has read at the beginning of a step.</summary>
    /// <param name="Record">The stored record.</param>
    /// <param name="Now">The server's time.</param>
    /// <param name="OwnTime">This host's time.</param>
    /// <param name="IsRequested">An operator waits for a run.</param>
    private readonly record struct Step(JobRecord Record, DateTimeOffset Now, DateTimeOffset OwnTime, bool IsRequested)
    {
        /// <summary>The earlier of the two times.</summary>
        public DateTimeOffset Present => OwnTime < Now ? OwnTime : Now;

        /// <summary>The later of the two times, in whole milliseconds like all times of the record.</summary>
        public DateTimeOffset Latest =>
            OwnTime < Now ? Now : DateTimeOffset.FromUnixTimeMilliseconds(OwnTime.ToUnixTimeMilliseconds());
    }
}
