using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Processes share three scheduled jobs, and pause, resume and start the third. No attempt at a scheduled time starts
/// twice, after a later one, or during a pause. A run starts only under the lock, and is in the record. Each record
/// lists exactly the recent runs, and marks each gap. Without faults, all jobs go on, and skip no time.
/// </summary>
internal sealed class JobProgram(Simulation simulation) : IProgram
{
    private const int TimesInARow = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    // Only the first schedule leaves no time for retries.
    private readonly Job _frequent = new("/jobs/frequent", "*/3 * * * * *", attempts: 1);
    private readonly Job _retried = new("/jobs/retried", "*/30 * * * * *", attempts: 3);
    private readonly Job _controlled = new("/jobs/controlled", "*/20 * * * * *", attempts: 2);
    private bool _isQuiet;

    public bool MeetsWriteFaults => true;

    public Task RunAsync(SimProcess process, CancellationToken stop)
    {
        return Task.WhenAll(
            CopyAsync(_frequent), CopyAsync(_retried), CopyAsync(_controlled), CommandAsync(process, stop));

        Task CopyAsync(Job job)
        {
            JobWork work = (run, leadership, cancellation) => WorkAsync(job, process, run, leadership, cancellation);
            var identity = $"{process.Number}";
            return new JobRunner(process.Client, job.Plan, work, NullLogger.Instance) { Identity = identity }
                .RunAsync(stop);
        }
    }

    public void OnQuiet() => _isQuiet = true;

    public IEnumerable<string> Unsettled()
    {
        var latest = _frequent.QuietTimes.TakeLast(TimesInARow).ToList();
        if (latest.Count < TimesInARow || latest[^1] - latest[0] != Interval * (TimesInARow - 1))
            yield return $"{_frequent.Plan.Path} does not start {TimesInARow} times in a row";
        foreach (var job in ((Job[])[_retried, _controlled]).Where(job => job.QuietTimes.Count == 0))
            yield return $"{job.Plan.Path} does not start";
    }

    public void Verify(FinalTree tree)
    {
        foreach (var job in (Job[])[_frequent, _retried, _controlled])
        {
            var plan = job.Plan;
            simulation.Say($"{plan.Path} started {job.Starts.Count} times");
            var records = tree.History(plan.RecordPath).Select(text => JobRecord.Read(Encoding.UTF8.GetBytes(text)))
                .ToList();
            foreach (var (before, after) in records.Zip(records.Skip(1)))
                CheckPause(plan, before, after);
            var history = new JobRunHistory();
            if (records.Select(history.Check).FirstOrDefault(fault => fault is not null) is { } wrongList)
                simulation.Report($"{plan.RecordPath} {wrongList}");
            var stored = records.ConvertAll(record => record.Last);
            foreach (var run in job.Starts.Where(run => !stored.Contains(run)))
                simulation.Report($"{plan.Path} started {NameOf(run)} without storing it");
            if (stored[^1] is { Outcome: JobOutcome.Running } unfinished)
                simulation.Report($"{plan.Path} still shows {NameOf(unfinished)} as running after an orderly stop");
            foreach (var left in tree.Children(plan.LeaderPath))
                simulation.Report($"{left} is left after all copies of {plan.Path} stopped");
        }
    }

    private static string NameOf(JobRun run) => $"attempt {run.Attempt} for {run.Due:u}";

    // Only a command changes the pause, and it changes nothing else.
    private void CheckPause(JobPlan plan, JobRecord before, JobRecord after)
    {
        if (before.IsPaused != after.IsPaused && before != after with { Format = before.Format })
            simulation.Report($"a write of {plan.RecordPath} has changed both the pause and the run");
        if (before.IsPaused && after.Last is { Outcome: JobOutcome.Running } run && run != before.Last)
            simulation.Report($"{plan.Path} has claimed {NameOf(run)} during a pause");
    }

    private async Task CommandAsync(SimProcess process, CancellationToken stop)
    {
        var control = new JobControl(process.Client, _controlled.Plan.Path);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await process.PauseAsync(simulation.Between(100_000, 6_000_000), stop).ConfigureAwait(false);
                var command = (_isQuiet ? 0 : simulation.Random.Next(4)) switch
                {
                    0 or 1 => control.ResumeAsync(stop),
                    2 => control.PauseAsync(stop),
                    _ => control.RunNowAsync(stop),
                };
                await command.ConfigureAwait(false);
            }
            catch (Exception e) when (IsRefusal(e))
            {
                simulation.Say($"process {process.Number}: {e.Message}");
            }
        }

        static bool IsRefusal(Exception e) => e is not ObjectDisposedException
            && e is ZooKeeperException or InvalidOperationException or TimeoutException or OperationCanceledException;
    }

    private async Task<JobResult> WorkAsync(
        Job job, SimProcess process, JobRun run, LockHandle leadership, CancellationToken cancellation)
    {
        var start = $"process {process.Number} starts {NameOf(run)} of {job.Plan.Path}";
        simulation.Say(start);
        if (job.Starts is [.., var previous] && (run.Due, run.Attempt).CompareTo((previous.Due, previous.Attempt)) <= 0)
            simulation.Report($"{start}, but {NameOf(previous)} has already started");
        if (run.Attempt > job.Plan.Attempts)
            simulation.Report($"{start}, which allows only {job.Plan.Attempts}");
        if (leadership.IsLost)
            simulation.Report($"{start} without the lock");
        job.Starts.Add(run);
        if (_isQuiet)
            job.QuietTimes.Add(run.Due);

        await process.PauseAsync(simulation.Between(1_000, 1_500_000), cancellation).ConfigureAwait(false);
        var fails = job == _retried ? run.Attempt == 1 || simulation.Chance(0.5) : simulation.Chance(0.1);
        return JobResult.OfExitCode(fails && !_isQuiet ? 1 : 0);
    }

    private sealed class Job(string path, string schedule, int attempts)
    {
        public JobPlan Plan { get; } = JobPlan.Create(path, schedule, new JobOptions { Attempts = attempts });

        public List<JobRun> Starts { get; } = [];

        /// <summary>The scheduled times of the runs that started after the last fault.</summary>
        public List<DateTimeOffset> QuietTimes { get; } = [];
    }
}
