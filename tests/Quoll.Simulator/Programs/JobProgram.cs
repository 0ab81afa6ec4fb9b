using System.Text;
using Cronos;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Processes share two scheduled jobs. No attempt at a scheduled time starts twice, or after a later one. A run starts
/// only under the lock, and is in the record. Without faults, both jobs go on, and skip no time.
/// </summary>
internal sealed class JobProgram(Simulation simulation) : IProgram
{
    private const int TimesInARow = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    // These schedules have a field for seconds, so that a short run has many times. Only the second leaves time for
    // retries.
    private readonly Job _frequent = new("/jobs/frequent", "*/3 * * * * *", attempts: 1);
    private readonly Job _retried = new("/jobs/retried", "*/30 * * * * *", attempts: 3);
    private bool _isQuiet;

    public bool MeetsWriteFaults => true;

    public Task RunAsync(SimProcess process, CancellationToken stop)
    {
        return Task.WhenAll(CopyAsync(_frequent), CopyAsync(_retried));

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
        if (_retried.QuietTimes.Count == 0)
            yield return $"{_retried.Plan.Path} does not start";
    }

    public void Verify(FinalTree tree)
    {
        foreach (var job in (Job[])[_frequent, _retried])
        {
            var plan = job.Plan;
            simulation.Say($"{plan.Path} started {job.Starts.Count} times");
            var stored = tree.History(plan.RecordPath).Select(text => JobRecord.Read(Encoding.UTF8.GetBytes(text)).Last)
                .ToList();
            foreach (var run in job.Starts.Where(run => !stored.Contains(run)))
                simulation.Report($"{plan.Path} started {NameOf(run)} without storing it");
            if (stored[^1] is { Outcome: JobOutcome.Running } unfinished)
                simulation.Report($"{plan.Path} still shows {NameOf(unfinished)} as running after an orderly stop");
            foreach (var left in tree.Children(plan.LeaderPath))
                simulation.Report($"{left} is left after all copies of {plan.Path} stopped");
        }
    }

    private static string NameOf(JobRun run) => $"attempt {run.Attempt} for {run.Due:u}";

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
        public JobPlan Plan { get; } = new(
            path,
            new JobSchedule(schedule, CronExpression.Parse(schedule, CronFormat.IncludeSeconds), TimeZoneInfo.Utc),
            TimeSpan.FromHours(1),
            attempts);

        public List<JobRun> Starts { get; } = [];

        /// <summary>The scheduled times of the runs that started after the last fault.</summary>
        public List<DateTimeOffset> QuietTimes { get; } = [];
    }
}
