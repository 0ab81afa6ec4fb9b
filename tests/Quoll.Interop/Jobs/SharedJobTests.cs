using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Jobs;

public sealed class SharedJobTests
{
    [Theory]
    [EachServer]
    public async Task The_shell_and_a_host_hand_a_job_to_each_other(ServerKind kind)
    {
        await using var ensemble = await EnsembleRun.StartAsync([kind, kind, kind]);
        using var folder = new TempDirectory();
        using var job = new SharedJob(ensemble.Addresses, "@every_second", Timeouts.Session, folder.Path);
        job.Start("shell");
        await job.UntilStartedByAsync("shell");
        job.Start(SharedJob.DotNet);
        Assert.Equal(["shell", SharedJob.DotNet], await job.UntilCandidatesAsync(2));

        await CronScene.StopAsync(job["shell"]);
        job.Start("shell");
        await job.UntilStartedByAsync(SharedJob.DotNet);
        await job.UntilCandidatesAsync(2);
        var status = await new QuollShell(ensemble.Addresses).DoAsync("cron", "/jobs");
        await CronScene.StopAsync(job[SharedJob.DotNet]);
        await job.UntilStartedByAsync("shell");

        Assert.Matches("^/jobs/report +@every_second +UTC +2 ", status[1]);
        job.AssertEachTimeOnce();
    }
}
