using Quoll.Client;

namespace Quoll.ServiceDiscovery;

/// <summary>Restarts a recipe that has ended because a server refused a request: an operator may correct the ACL or the quota.</summary>
internal static class Repetition
{
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>Runs the work again after each end, with a pause. Reports at most one failure a minute.</summary>
    public static async Task UntilStoppedAsync(Func<Task> work, Action<string> report, TimeProvider time, CancellationToken stop)
    {
        long? reported = null;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await work().ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is ZooKeeperException or ArgumentException or ObjectDisposedException)
            {
                if (reported is not { } last || time.GetElapsedTime(last) >= ReportInterval)
                {
                    reported = time.GetTimestamp();
                    report(e.Message);
                }
            }

            await Task.Delay(Pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
