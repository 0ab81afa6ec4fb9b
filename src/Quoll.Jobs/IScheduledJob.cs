using Quoll.Recipes;

namespace Quoll.Jobs;

/// <summary>Work that runs on a schedule, on one of the hosts that have registered it.</summary>
/// <remarks>
/// Each scheduled time starts at most <see cref="JobOptions.Attempts"/> times across all hosts. A crash can leave the
/// work half done or not begun. A paused process, or code that ignores its token, can overlap the next run.
/// </remarks>
public interface IScheduledJob
{
    /// <summary>Does the work for one scheduled time. An exception marks the run as failed.</summary>
    /// <param name="due">The scheduled time, in UTC. All attempts get the same one, so use it as an idempotency key.
    /// </param>
    /// <param name="leadership">The lock that this host holds during the run. Use it to fence writes, and do not
    /// dispose of it.</param>
    /// <param name="cancellationToken">Fires when the lock may be lost, or when the host has been stopping for
    /// <see cref="JobOptions.StopTimeout"/>. The run then counts as interrupted, even if it returns normally. Also
    /// fires at <see cref="JobOptions.RunTimeout"/>, and the run has then failed.</param>
    Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken);
}
