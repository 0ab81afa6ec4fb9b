using System.Globalization;
using Quoll.Recipes;

namespace Quoll.Jobs;

/// <summary>Does the work of one run. An exception is a failure.</summary>
/// <param name="run">The run, as it is stored in the record.</param>
/// <param name="leadership">The lock, which stays held until the returned task has ended.</param>
/// <param name="cancellation">If this fires, its cause decides the outcome, whatever the work returns.</param>
internal delegate Task<JobResult> JobWork(JobRun run, LockHandle leadership, CancellationToken cancellation);

/// <summary>How a run has ended.</summary>
internal sealed record JobResult(JobOutcome Outcome, string? Detail)
{
    public static readonly JobResult Succeeded = new(JobOutcome.Succeeded, null);
    public static readonly JobResult Stopped = new(JobOutcome.Interrupted, "its copy was stopped");
    public static readonly JobResult LockLost = new(JobOutcome.Interrupted, "its copy crashed or lost the lock");

    /// <summary>The outcome as the record spells it.</summary>
    public static string NameOf(JobOutcome outcome) => outcome.ToString().ToLowerInvariant();

    public static JobResult OfExitCode(int code) => code == 0
        ? Succeeded
        : new JobResult(JobOutcome.Failed, string.Create(CultureInfo.InvariantCulture, $"exit code {code}"));
}
