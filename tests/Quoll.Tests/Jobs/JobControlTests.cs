using Quoll.Client;
using Quoll.Jobs;
using Quoll.Protocol;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>An operator pauses, resumes and starts a job, or deletes its record, while its leader works.</summary>
public sealed class JobControlTests
{
    public static TheoryData<int> HalfSeconds { get; } = [.. Enumerable.Range(0, 24)];

    [Fact]
    public async Task A_pause_skips_its_times_and_ends_the_retries_of_an_earlier_time()
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", EachMinute, Fail, new() { Attempts = 9 });
        scene.AdvanceTo("02:30:01");

        await scene.Control.PauseAsync();
        var again = await scene.Control.PauseAsync();
        scene.AdvanceTo("02:32:30");

        Assert.Contains("paused", again.Alerts);
        Assert.Equal((1, 2), (scene.Starts.Count, copy.Logged("is paused").Count()));
        Assert.False((await scene.Control.ResumeAsync()).IsPaused);
        scene.AdvanceTo("02:33:01");
        Assert.Equal(["a: 02:30 #1 at 02:30:00", "a: 02:33 #1 at 02:33:00"], scene.Starts);
    }

    [Fact]
    public async Task A_pause_that_ends_before_the_next_time_only_delays_a_retry()
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute, Fail, new() { Attempts = 2 });
        scene.AdvanceTo("02:30:01");
        await scene.Control.PauseAsync();
        scene.AdvanceTo("02:30:59");

        await scene.Control.ResumeAsync();
        scene.AdvanceTo("02:30:59");

        Assert.Equal(["a: 02:30 #1 at 02:30:00", "a: 02:30 #2 at 02:30:59"], scene.Starts);
    }

    [Fact]
    public async Task A_request_after_a_long_pause_starts_a_new_run_instead_of_an_old_retry()
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute, Fail, new() { Attempts = 9 });
        scene.AdvanceTo("02:30:01");
        await scene.Control.PauseAsync();
        scene.AdvanceTo("02:32:30");
        await scene.Control.ResumeAsync();
        scene.AdvanceTo("02:32:31");

        var request = scene.Control.RunNowAsync();
        scene.AdvanceTo("02:32:50");

        Assert.Equal(At("02:32:31"), (await request).LastDue);
    }

    [Fact]
    public async Task A_job_that_is_postponed_during_a_pause_does_not_run_for_its_old_time()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:15"));
        await scene.Control.PauseAsync();

        scene.Start("new", "35 2 * * *");
        await scene.Control.ResumeAsync();
        scene.AdvanceTo("02:35:01");

        Assert.Equal(["new: 02:35 #1 at 02:35:00"], scene.Starts);
    }

    [Theory]
    [InlineData(JobScene.Path, Permissions.All & ~Permissions.Delete, 1)]
    [InlineData($"{JobScene.Path}/run", Permissions.Admin, 0)]
    public async Task A_request_that_the_leader_may_not_take_or_read_stops_no_scheduled_run(
        string znode, Permissions granted, int warnings)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", EachMinute);
        copy.Stop();
        scene.AdvanceTo("02:29:51");
        await scene.Admin.CreateAsync($"{JobScene.Path}/run", "", CreateMode.Ephemeral);
        await scene.Admin.SetAclAsync(znode, [new(granted, "world", "anyone")]);

        copy = scene.Start("b", EachMinute);
        scene.AdvanceTo("02:31:01");

        Assert.Equal(["b: 02:30 #1 at 02:30:00", "b: 02:31 #1 at 02:31:00"], scene.Starts);
        Assert.Equal(warnings, copy.Logged("ignores a request").Count());
    }

    [Fact]
    public async Task A_pause_whose_reply_is_lost_before_an_outage_has_an_unknown_result()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:30"));
        scene.Zk.Faults.DelayClients(TimeSpan.FromSeconds(1));
        var pause = scene.Control.PauseAsync();

        // The sync and the read take two seconds each, and the write arrives a second later.
        scene.Clock.Advance(TimeSpan.FromSeconds(5.5));
        scene.Zk.Faults.Freeze(scene.Zk.Servers[0]);
        scene.AdvanceTo("02:35:00");

        var failure = await Assert.ThrowsAnyAsync<ZooKeeperException>(() => pause);
        Assert.Equal(RequestOutcome.Unknown, failure.Outcome);
        Assert.Contains("unknown whether /jobs/report is paused", failure.Message, StringComparison.Ordinal);
        scene.Zk.Faults.Heal();
    }

    [Fact]
    public async Task Without_a_leader_the_times_of_a_pause_count_as_an_outage()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:30"));
        await scene.Control.PauseAsync();
        scene.AdvanceTo("02:45:00");
        Assert.Equal(["noCopies", "paused"], (await scene.Control.GetStatusAsync()).Alerts);

        Assert.Equal(At("02:30"), (await scene.Control.ResumeAsync()).Next);
        scene.Start("a");

        Assert.Equal(["a: 02:30 #1 at 02:45:00"], scene.Starts);
    }

    // Each request takes a second, so the pause arrives before the leader's read, before its claim, or during the run.
    [Theory]
    [MemberData(nameof(HalfSeconds))]
    public async Task A_pause_and_an_outcome_both_survive_whenever_the_pause_arrives(int delay)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", EachMinute, scene.Takes(2));
        scene.Zk.Faults.DelayClients(TimeSpan.FromSeconds(0.5));
        scene.AdvanceTo("02:29:56");
        scene.Clock.Advance(TimeSpan.FromSeconds(0.5 * delay));

        var pausing = scene.Control.PauseAsync();
        scene.AdvanceTo("02:30:30");
        scene.Zk.Faults.Heal();
        scene.AdvanceTo("02:32:30");

        var (told, later) = (await pausing, await scene.Control.GetStatusAsync());
        Assert.Equal(told.LastDue is null ? 0 : 1, scene.Starts.Count);
        Assert.Equal((told.LastDue, true), (later.LastSuccess, later.IsPaused));
        Assert.Single(copy.Logged("is the leader"));
    }

    [Fact]
    public async Task Each_requested_run_has_a_second_of_its_own_and_the_schedule_stays()
    {
        await using var scene = await StartAsync();
        scene.Start("a");

        var first = await scene.Control.RunNowAsync();
        scene.Clock.Advance(TimeSpan.Zero);
        var second = scene.Control.RunNowAsync();
        scene.AdvanceTo("02:30:01");

        Assert.Equal((At("02:29:50"), At("02:30")), (first.LastDue, first.Next));
        Assert.Equal(At("02:29:51"), (await second).LastDue);
        Assert.Equal(["a: 02:29 #1 at 02:29:50", "a: 02:29 #1 at 02:29:51", "a: 02:30 #1 at 02:30:00"], scene.Starts);
    }

    [Fact]
    public async Task A_waiting_retry_serves_a_request()
    {
        await using var scene = await StartAsync();
        scene.Start("broken", work: Fail, options: new() { Attempts = 2 });
        scene.Start("b", options: new() { Attempts = 2 });
        scene.AdvanceTo("02:30:02");

        await scene.Control.RunNowAsync();
        scene.AdvanceTo("02:31:00");

        Assert.Equal(["broken: 02:30 #1 at 02:30:00", "b: 02:30 #2 at 02:30:02"], scene.Starts);
    }

    [Fact]
    public async Task A_request_is_refused_without_a_job_and_during_a_request_a_run_or_a_pause()
    {
        await using var scene = await StartAsync();
        await AssertRefusedAsync("no scheduled job.*It has no record yet");
        await scene.StoreAsync(At("02:30"));
        var waiting = scene.Control.RunNowAsync();
        scene.Clock.Advance(TimeSpan.Zero);
        await AssertRefusedAsync("Another request");
        scene.Start("a", work: scene.Takes(5));
        Assert.True((await waiting).IsRunning);
        await AssertRefusedAsync("in progress");
        await scene.Control.PauseAsync();
        scene.AdvanceTo("02:29:58");
        await AssertRefusedAsync("is paused");
        Assert.Single(scene.Starts);

        async Task AssertRefusedAsync(string why) => Assert.Matches(
            why, (await Assert.ThrowsAsync<InvalidOperationException>(() => scene.Control.RunNowAsync())).Message);
    }

    // The leader claims the request shortly before or after the 15 seconds end.
    [Theory]
    [MemberData(nameof(HalfSeconds))]
    public async Task A_request_is_either_taken_or_withdrawn(int delay)
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("04:00"));
        scene.Zk.Faults.DelayClients(TimeSpan.FromSeconds(0.25));
        var request = scene.Control.RunNowAsync();
        scene.Clock.Advance(TimeSpan.FromSeconds(5 + (0.5 * delay)));

        scene.Start("a", "0 4 * * *");
        scene.AdvanceTo("02:31:00");
        scene.Zk.Faults.Heal();
        scene.AdvanceTo("02:31:01");

        var failure = await Record.ExceptionAsync(() => request);
        Assert.True(failure is null or TimeoutException, $"{failure}");
        Assert.Equal(failure is null ? 1 : 0, scene.Starts.Count);
        Assert.True(delay is > 0 and < 23 || scene.Starts.Count == (delay == 0 ? 1 : 0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_that_is_cancelled_or_loses_its_session_starts_nothing_later(bool isCancelled)
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("04:00"));
        using var cancellation = new CancellationTokenSource();
        var request = scene.Control.RunNowAsync(cancellation.Token);
        scene.AdvanceTo("02:29:52");

        await (isCancelled ? cancellation.CancelAsync() : scene.Zk.ExpireSessionAsync(scene.Admin.Session!.Id));
        scene.AdvanceTo("02:29:55");

        var failure = await Record.ExceptionAsync(() => request);
        Assert.True(isCancelled
            ? failure is OperationCanceledException
            : failure is ZooKeeperException { Outcome: RequestOutcome.Unknown }, $"{failure}");
        scene.Start("a", "0 4 * * *");
        Assert.Empty(scene.Starts);
    }

    [Fact]
    public async Task Each_command_tells_the_truth_wherever_a_connection_breaks()
    {
        var messages = await RunAsync(null);
        for (var number = 1; number <= messages; number++)
            await RunAsync(number);

        static async Task<long> RunAsync(int? breakAt)
        {
            await using var scene = await StartAsync();
            scene.Start("a", "0 4 * * *");
            var before = scene.Zk.Faults.Messages;
            if (breakAt is { } number)
                scene.Zk.Faults.BreakAtMessage(number);
            var request = Record.ExceptionAsync(() => scene.Control.RunNowAsync());
            scene.AdvanceTo("02:29:53");
            var pausing = scene.Control.PauseAsync();
            scene.AdvanceTo("02:29:56");
            var messages = scene.Zk.Faults.Messages - before;
            scene.Zk.Faults.Heal();
            scene.AdvanceTo("02:30:30");

            var (failure, status) = (await request, await scene.Control.GetStatusAsync());
            Assert.True((await pausing).IsPaused && status is { IsPaused: true, IsRunning: false, Failures: 0 });
            Assert.True(failure is null or TimeoutException, $"{failure}");
            Assert.Equal(failure is null ? 1 : 0, scene.Starts.Count);
            return messages;
        }
    }

    [Theory]
    [InlineData("02:29:55", false)]
    [InlineData("02:30:02", false)]
    [InlineData("02:29:55", true)]
    public async Task The_leader_restores_a_deleted_record(string time, bool isPaused)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", work: scene.Takes(5));
        if (isPaused)
            await scene.Control.PauseAsync();
        scene.AdvanceTo(time);

        await scene.Admin.DeleteAsync(RecordPath);
        scene.AdvanceTo("02:31:00");

        var status = await scene.Control.GetStatusAsync();
        Assert.Equal((isPaused, isPaused ? null : At("02:30")), (status.IsPaused, status.LastSuccess));
        Assert.Equal(isPaused ? 0 : 1, scene.Starts.Count);
        Assert.Single(copy.Logged("was deleted"));
    }

    [Fact]
    public async Task A_persistent_znode_named_run_is_no_request()
    {
        await using var scene = await StartAsync();
        await scene.Admin.PutAsync($"{JobScene.Path}/run", "");
        scene.Start("a");

        scene.AdvanceTo("02:31:00");

        Assert.Equal(["a: 02:30 #1 at 02:30:00"], scene.Starts);
        Assert.NotNull(await scene.Admin.ExistsAsync($"{JobScene.Path}/run"));
    }

    [Fact]
    public async Task Failures_raise_an_alert_until_a_success_even_while_a_run_is_in_progress()
    {
        await using var scene = await StartAsync();
        var options = new JobOptions { RunTimeout = TimeSpan.FromSeconds(70) };
        var copy = scene.Start("a", EachMinute, scene.Takes(600), options);

        scene.AdvanceTo("02:33:00");

        var status = await scene.Control.GetStatusAsync();
        Assert.Equal((2, "failing"), (status.Failures, Assert.Single(status.Alerts)));
        scene.Start("b", EachMinute);
        copy.Stop();
        scene.AdvanceTo("02:34:01");
        status = await scene.Control.GetStatusAsync();
        Assert.Equal((0, 0), (status.Failures, status.Alerts.Count));
    }

    [Theory]
    [InlineData(false, "overdue")]
    [InlineData(true, "paused overdue")]
    public async Task A_run_that_hangs_is_overdue_from_its_timeout_until_its_end(bool isPaused, string alerts)
    {
        await using var scene = await StartAsync();
        JobWork deaf = (run, leadership, _) => scene.Takes(30)(run, leadership, CancellationToken.None);
        scene.Start("a", work: deaf, options: new() { RunTimeout = TimeSpan.FromSeconds(5) });
        scene.Start("b");
        scene.AdvanceTo("02:30:05");
        Assert.Empty((await scene.Control.GetStatusAsync()).Alerts);
        if (isPaused)
            await scene.Control.PauseAsync();

        scene.AdvanceTo("02:30:06");

        Assert.Equal(alerts, string.Join(' ', (await scene.Control.GetStatusAsync()).Alerts));
        scene.AdvanceTo("02:30:31");
        Assert.Equal(["failed"], (await scene.Control.ResumeAsync()).Alerts);
    }

    [Fact]
    public async Task A_run_that_ignores_its_timeout_is_logged_at_once_keeps_the_lock_and_fails()
    {
        await using var scene = await StartAsync();
        JobWork deaf = (run, leadership, _) => scene.Takes(30)(run, leadership, CancellationToken.None);
        var copy = scene.Start("a", work: deaf, options: new() { RunTimeout = TimeSpan.FromSeconds(5) });
        scene.Start("b");

        scene.AdvanceTo("02:30:05");
        Assert.Single(copy.Logged("cancels its run"));
        scene.AdvanceTo("02:30:29");
        Assert.Equal("a", await scene.LeaderAsync());
        scene.AdvanceTo("02:30:31");

        var last = await scene.LastAsync();
        Assert.Equal((JobOutcome.Failed, "it took longer than its timeout of 00:00:05"), (last.Outcome, last.Detail));
    }
}
