using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>Two jobs and their application share a hard quota of bytes.</summary>
public sealed class JobQuotaTests
{
    private const string Other = "/jobs/other";
    private const string Warning = "keeps no list";

    /// <summary>The two jobs need less than this without their lists.</summary>
    private const int Need = 2000;

    public static TheoryData<int> Limits => [Need, 4000, 8000, 9000, 10_000, 11_000, 12_000, 14_000, 20_000];

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task The_lists_block_no_run_no_pause_and_no_write_of_the_application(int limit)
    {
        await using var scene = await StartWithQuotaAsync(limit);
        JobCopy[] copies =
            [scene.Start("a", EachMinute, FailsOften), scene.Start("b", EachMinute, FailsOften, path: Other)];

        for (var minute = 30; minute < 50; minute++)
        {
            scene.AdvanceTo($"02:{minute}:30");

            // Of the reserve, each list may take 512 bytes, and each last run its detail.
            await scene.Admin.CreateAsync("/jobs/data", new byte[Math.Min(limit - Need, 6000)]);
            await scene.Control.PauseAsync();
            await scene.Control.ResumeAsync();
            await scene.Admin.DeleteAsync("/jobs/data");
        }

        Assert.Equal((40, 40), (scene.Starts.Count, scene.Starts.Distinct().Count()));
        Assert.Empty(copies.SelectMany(copy => copy.Logged("cannot lead").Concat(copy.Logged("interrupted"))));
        Assert.Equal(limit < 20_000, copies.Any(copy => copy.Logged(Warning).Any()));
    }

    [Fact]
    public async Task A_quota_that_fills_during_a_run_erases_the_list_and_keeps_the_outcome()
    {
        await using var scene = await StartWithQuotaAsync(20_000);
        var copy = scene.Start("a", EachMinute, scene.Takes(5), new() { Attempts = 2 });
        scene.AdvanceTo("02:35:02");
        Assert.Equal(6, (await scene.Control.GetRunsAsync()).Count);
        var used = (await scene.Admin.GetAsync(RecordPath)).Data.Length + "a".Length;
        await scene.Admin.CreateAsync("/jobs/data", new byte[20_000 - used]);

        scene.AdvanceTo("02:37:30");

        Assert.Equal(8, scene.Starts.Count);
        Assert.Single(copy.Logged(Warning));
        Assert.Null((await scene.RecordAsync()).Runs);
        Assert.True(await scene.Control.GetRunsAsync() is [{ Outcome: "succeeded", IsAfterGap: true }]);

        await scene.Admin.DeleteAsync("/jobs/data");
        copy.Stop();
        scene.Start("b", EachMinute);
        scene.AdvanceTo("02:38:30");
        Assert.Equal([false, true], (await scene.Control.GetRunsAsync()).Select(run => run.IsAfterGap));
    }

    [Fact]
    public async Task A_requested_run_starts_once_under_a_quota_without_room_for_a_list()
    {
        await using var scene = await StartWithQuotaAsync(Need);
        var copy = scene.Start("a");

        await scene.Control.RunNowAsync();
        scene.AdvanceTo("02:29:59");

        Assert.Single(scene.Starts);
        Assert.Single(copy.Logged(Warning));
    }

    private static Task<JobResult> FailsOften(JobRun run, LockHandle leadership, CancellationToken stop) =>
        run.Due.Minute % 3 == 0 ? throw new IOException(new string('x', 450)) : Task.FromResult(JobResult.Succeeded);

    private static async Task<JobScene> StartWithQuotaAsync(int limit)
    {
        var scene = await StartAsync();
        await scene.Admin.CreateAsync("/jobs");
        const string Quota = "/zookeeper/quota/jobs";
        await scene.Admin.PutAsync($"{Quota}/zookeeper_limits", $"count=-1,bytes=-1=;byteHardLimit={limit}");
        await scene.Admin.PutAsync($"{Quota}/zookeeper_stats", "count=0,bytes=0");
        return scene;
    }
}
