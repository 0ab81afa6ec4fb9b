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
    public static readonly JobResult Stopped = new(JobOutcome.Interrupted, "its instance was stopped");
    public static readonly JobResult LockLost = new(JobOutcome.Interrupted, "its instance crashed or lost the lock");

    /// <summary>The outcome as the record spells it.</summary>
    public static string NameOf(JobOutcome outcome) => outcome.ToString().ToLowerInvariant();

    public static JobResult OfExitCode(int code) => code == 0
        ? Succeeded
        : new JobResult(JobOutcome.Failed, string.Create(CultureInfo.InvariantCulture, $"exit code {code}"));

    /// <summary>Names the innermost exception, too. A long outer message must not push it out of the record.</summary>
    public static JobResult OfException(Exception error)
    {
        var (text, cause) = ($"{error.GetType().Name}: {MessageOf(error)}", error);
        while (cause.InnerException is { } inner)
            cause = inner;
        var why = cause == error ? null : MessageOf(cause);
        if (why is null || Cut(text, JobRun.MaxDetail).Contains(why, StringComparison.Ordinal))
            return new JobResult(JobOutcome.Failed, text);
        var end = Cut($" ---> {cause.GetType().Name}: {why}", JobRun.MaxDetail / 2);
        return new JobResult(JobOutcome.Failed, Cut(text, JobRun.MaxDetail - end.Length) + end);
    }

    public static string Cut(string text, int maxLength) =>
        text.Length > maxLength ? $"{text[..(maxLength - 3)]}..." : text;

    private static string? MessageOf(Exception error)
    {
        try
        {
            return error.Message;
        }
#pragma warning disable CA1031 // Message is the application's code. If it throws, the run has still only failed.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }
}
