using Quoll.Jobs;

namespace Quoll.Simulator.Programs;

/// <summary>All runs that the records of one job have shown as their last, as the model of its list of runs.</summary>
internal sealed class JobRunHistory
{
    private readonly List<JobRun> _newestFirst = [];

    /// <summary>A run that was pushed out stays out, even if the leader gives up the claim that pushed it.</summary>
    private readonly HashSet<JobRun> _dropped = [];

    /// <summary>Takes the job's next record. Returns what is wrong with its list, or null.</summary>
    public string? Check(JobRecord record)
    {
        // A run is here already if it has just ended, or if its leader has given up the claim of a newer run.
        var known = record.Last is null
            ? _newestFirst.Count - 1
            : _newestFirst.FindIndex(run => KeyOf(run) == KeyOf(record.Last));
        _newestFirst.RemoveRange(0, known + 1);
        if (record.Last is { } last)
            _newestFirst.Insert(0, last);

        // Without its last run, a record shows only what its list has stored.
        var listed = JobRunList.Of(record with { Last = null }).ConvertAll(run =>
            $"{(run.Due, run.Attempt, run.Started)} {run.By} {run.Duration} {run.Outcome} {run.Detail} "
            + $"{run.IsAfterGap}");
        var expected = Expected();
        return listed.SequenceEqual(expected)
            ? null
            : $"lists {string.Join("; ", listed)} instead of {string.Join("; ", expected)}";
    }

    private static (DateTimeOffset Due, int Attempt, DateTimeOffset? Started) KeyOf(JobRun run) =>
        (run.Due, run.Attempt, run.Started);

    private List<string> Expected()
    {
        var failures = _newestFirst.Where(run => run.Outcome is not (JobOutcome.Succeeded or JobOutcome.Running));
        var kept = _newestFirst.Take(JobRunList.MaxRuns).Concat(failures.Take(JobRunList.MaxFailures)).ToHashSet();
        _dropped.UnionWith(_newestFirst.Except(kept));
        kept.ExceptWith(_dropped);
        return [.. _newestFirst.Index().Where(each => kept.Contains(each.Item)).Select(each =>
        {
            var run = each.Item;
            var duration = run.Outcome is JobOutcome.Succeeded or JobOutcome.Failed ? run.Ended - run.Started : null;
            var isAfterGap = _newestFirst.ElementAtOrDefault(each.Index + 1) is { } older && !kept.Contains(older);
            return $"{KeyOf(run)} {run.By} {duration} {JobResult.NameOf(run.Outcome)} {run.Detail} {isAfterGap}";
        })];
    }
}
