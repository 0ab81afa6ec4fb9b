using Quoll.Client;
using Quoll.Jobs;

namespace Quoll.Interop.Jobs;

/// <summary>Pauses, resumes and starts a job again and again, whatever happens to its copies and servers.</summary>
internal sealed class JobOperator(SharedJob job, Random random)
{
    public int Pauses { get; private set; }

    public int Requests { get; private set; }

    public async Task RunAsync(string servers, CancellationToken stop)
    {
        await using var client = new ZooKeeperClient(servers);
        var control = new JobControl(client, CronScene.Job);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await PauseAsync(control);
                await control.ResumeAsync(CancellationToken.None);
                await Task.Delay(random.Next(3_000), CancellationToken.None);
                await control.RunNowAsync(CancellationToken.None);
                Requests++;
            }
            catch (Exception e) when (e is ZooKeeperException or TimeoutException or InvalidOperationException)
            {
                // A fault, or a run in progress, has prevented this command. The next round begins with a pause again.
            }
        }
    }

    // A run that was claimed before the pause may still begin, and the pause's result names it.
    private async Task PauseAsync(JobControl control)
    {
        var claimed = (await control.PauseAsync()).LastDue ?? default;
        await Task.Delay(random.Next(6_000));
        Assert.DoesNotContain(job.Starts, start => start.Due > claimed.UtcDateTime);
        Pauses++;
    }
}
