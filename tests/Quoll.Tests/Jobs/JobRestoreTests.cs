using Quoll.Jobs;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>An operator puts an older record back, or edits the record, while the job's leader works.</summary>
public sealed class JobRestoreTests
{
    private const string Warning = "was replaced by an older one";

    // The older record is from before the first run, from during it, from after it, or from during the second run.
    [Theory]
    [InlineData("02:29:55", true)]
    [InlineData("02:29:55", false)]
    [InlineData("02:30:02", true)]
    [InlineData("02:30:30", true)]
    [InlineData("02:30:30", false)]
    [InlineData("02:31:02", true)]
    [InlineData("02:31:02", false)]
    public async Task An_older_record_repeats_no_run_and_ends_no_pause(string savedAt, bool isPaused)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", EachMinute, scene.Takes(5), new() { Attempts = 2 });
        scene.AdvanceTo(savedAt);
        var older = await scene.RecordAsync();
        scene.AdvanceTo("02:31:10");
        if (isPaused)
            await scene.Control.PauseAsync();
        scene.AdvanceTo("02:31:11");
        var newer = await scene.RecordAsync();

        await scene.Admin.SetAsync(RecordPath, older.ToBytes());
        scene.AdvanceTo("02:31:59");

        Assert.Equal(newer, await scene.RecordAsync());
        Assert.Equal(2, scene.Starts.Count);
        Assert.Single(copy.Logged(Warning));
        scene.AdvanceTo("02:32:01");
        Assert.Equal(isPaused ? 2 : 3, scene.Starts.Count);
    }

    [Fact]
    public async Task An_older_record_that_is_paused_pauses_the_job()
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute);
        var older = (await scene.Control.PauseAsync()).Record!;
        await scene.Control.ResumeAsync();
        scene.AdvanceTo("02:30:10");

        await scene.Admin.SetAsync(RecordPath, older.ToBytes());
        scene.AdvanceTo("02:31:01");

        Assert.True(await scene.RecordAsync() is { IsPaused: true, Last.Outcome: JobOutcome.Succeeded });
        Assert.Single(scene.Starts);
    }

    [Theory]
    [InlineData(0, "Succeeded")]
    [InlineData(3, "Failed")]
    public async Task A_restore_during_a_run_loses_no_outcome_and_repeats_no_run(int exitCode, string outcome)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", work: async (run, leadership, cancellation) =>
        {
            await scene.Takes(5)(run, leadership, cancellation).ConfigureAwait(false);
            return JobResult.OfExitCode(exitCode);
        });
        scene.Start("b");
        var older = await scene.RecordAsync();
        scene.AdvanceTo("02:30:02");

        await scene.Admin.SetAsync(RecordPath, older.ToBytes());
        scene.AdvanceTo("02:31:00");

        var record = await scene.RecordAsync();
        Assert.Equal((outcome, At("02:30").AddDays(1)), ($"{record.Last?.Outcome}", record.Next));
        Assert.Single(scene.Starts);
        Assert.Single(copy.Logged(Warning));
    }

    // Without a run between the two records, a restore looks like a resume. During a run, the leader reads nothing.
    [Theory]
    [InlineData("02:29:55")]
    [InlineData("02:30:02")]
    public async Task A_restore_ends_a_pause_that_no_run_has_preceded_or_that_the_leader_has_not_seen(string time)
    {
        await using var scene = await StartAsync();
        scene.Start("a", work: scene.Takes(5));
        var older = await scene.RecordAsync();
        scene.AdvanceTo(time);
        await scene.Control.PauseAsync();
        scene.Clock.Advance(TimeSpan.FromSeconds(1));

        await scene.Admin.SetAsync(RecordPath, older.ToBytes());
        scene.AdvanceTo("02:31:00");

        Assert.False((await scene.RecordAsync()).IsPaused);
        Assert.Single(scene.Starts);
    }

    [Fact]
    public async Task An_edit_of_next_repeats_a_time_but_the_removal_of_last_is_undone()
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a");
        scene.AdvanceTo("02:30:10");
        var record = await scene.RecordAsync();

        await scene.Admin.SetAsync(RecordPath, (record with { Last = null }).ToBytes());
        scene.AdvanceTo("02:30:20");
        Assert.Equal(record, await scene.RecordAsync());
        await scene.Admin.SetAsync(RecordPath, (record with { Next = At("02:30") }).ToBytes());
        scene.AdvanceTo("02:30:30");

        Assert.Equal(["a: 02:30 #1 at 02:30:00", "a: 02:30 #1 at 02:30:20"], scene.Starts);
        Assert.Single(copy.Logged(Warning));
    }

    // A leader that discards a run from the future writes an older record itself.
    [Fact]
    public async Task A_leader_does_not_take_its_own_write_for_a_restore_wherever_its_connection_breaks()
    {
        var messages = await RunAsync(null);
        for (var number = 1; number <= messages; number++)
            await RunAsync(number);

        static async Task<long> RunAsync(int? breakAt)
        {
            await using var scene = await StartAsync();
            var future = At("02:30").AddDays(365);
            await scene.StoreAsync(future.AddDays(1), new() { Due = future, Attempt = 1, Outcome = JobOutcome.Failed });
            var before = scene.Zk.Faults.Messages;
            if (breakAt is { } number)
                scene.Zk.Faults.BreakAtMessage(number);
            var copy = scene.Start("a");
            scene.AdvanceTo("02:29:55");
            var messages = scene.Zk.Faults.Messages - before;
            scene.Zk.Faults.Heal();
            scene.AdvanceTo("02:30:05");

            Assert.Empty(copy.Logged(Warning));
            Assert.Single(scene.Starts);
            return messages;
        }
    }
}
