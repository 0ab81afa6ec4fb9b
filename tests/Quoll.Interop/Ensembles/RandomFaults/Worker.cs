using System.Diagnostics;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Interop.Ensembles.RandomFaults;

internal enum Work
{
    Job,
    Lock,
}

/// <summary>
/// One copy of a service, which stands for a leader job and competes for a lock. A step of either is a fenced write.
/// The project Quoll.EmbeddedHost compiles this file, too.
/// </summary>
/// <param name="client">The client of this copy.</param>
/// <param name="journal">The file that gets a line for each step: the work, and the timestamp of its begin.</param>
internal sealed class Worker(ZooKeeperClient client, string journal)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();

    /// <summary>Runs until <paramref name="stop"/> fires. Fails as soon as the job or the lock does.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var job = RepeatAsync(() => new LeaderElection(client, "/job").RunAsync(LeadAsync, stop), stop);
        var turns = RepeatAsync(() => TakeTurnAsync(stop), stop);
        await await Task.WhenAny(job, turns);
        await Task.WhenAll(job, turns);
    }

    // Like a leader service, a job that has failed gives up its leadership, and stands again after a pause.
    private static async Task RepeatAsync(Func<Task> attempt, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await attempt();
            }
            catch (Exception e) when (e is ZooKeeperException or LockLostException || stop.IsCancellationRequested)
            {
                await Task.Delay(Pause, CancellationToken.None);
            }
        }
    }

    private async Task LeadAsync(LockHandle leadership, CancellationToken lost)
    {
        while (true)
            await StepAsync(Work.Job, leadership, lost);
    }

    private async Task TakeTurnAsync(CancellationToken stop)
    {
        await using var held = await new DistributedLock(client, "/turns").AcquireAsync(stop);
        await StepAsync(Work.Lock, held, stop);
    }

    // All processes of a machine have the same monotonic clock.
    private async Task StepAsync(Work work, LockHandle handle, CancellationToken stop)
    {
        var began = Stopwatch.GetTimestamp();
        await handle.Fenced.PutAsync($"/step-of-{work}", $"{handle.FencingToken}", cancellationToken: stop);
        lock (_gate)
            File.AppendAllText(journal, $"{work} {began}\n");
        await Task.Delay(Pause, stop);
    }
}
