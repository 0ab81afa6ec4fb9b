using System.Globalization;
using Quoll.Jobs;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>Which scheduled times run, and when.</summary>
public sealed class JobTimingTests
{
    [Fact]
    public async Task A_new_job_waits_for_its_next_time_and_then_runs_on_one_of_its_copies()
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute, scene.Takes(2));
        scene.Start("b", EachMinute);

        scene.AdvanceTo("02:29:59.999");
        Assert.Empty(scene.Starts);
        scene.AdvanceTo("02:30:01");
        Assert.Equal(JobOutcome.Running, (await scene.LastAsync()).Outcome);
        scene.AdvanceTo("02:31:05");

        Assert.Equal(["a: 02:30 #1 at 02:30:00", "a: 02:31 #1 at 02:31:00"], scene.Starts);
        var record = await scene.RecordAsync();
        Assert.Equal((EachMinute, "UTC", At("02:32")), (record.Schedule, record.TimeZone, record.Next));
        Assert.Equal(At("02:31"), record.LastSuccess);
        Assert.Equal((JobOutcome.Succeeded, "a"), (record.Last!.Outcome, record.Last.By));
        Assert.Equal(At("02:31:00"), record.Last.Started);
        Assert.Equal(At("02:31:02"), record.Last.Ended);
    }

    [Fact]
    public async Task Each_copy_logs_the_next_run_with_its_zone_even_without_a_server()
    {
        Portability.RequireIanaTimeZones();
        await using var scene = await StartAsync();
        await scene.Zk.Servers[0].StopAsync();

        var copy = scene.Start("a", "31 3 * * *", options: new() { TimeZone = "Europe/Berlin" });

        Assert.Single(copy.Logged("2027-02-05 03:31:00 +01:00 (Europe/Berlin)"));
        scene.AdvanceTo("02:30:40");
        await scene.Zk.Servers[0].StartAsync();
        scene.AdvanceTo("02:31:01");
        Assert.Equal(["a: 02:31 #1 at 02:31:00"], scene.Starts);
    }

    [Theory]
    [InlineData("01:00:00", null, "(maximum delay: 1 hour, run timeout: none)")]
    [InlineData("300", "3", "(maximum delay: 300 days, run timeout: 3 days)")]
    [InlineData("01:30:00", "00:01:01.5", "(maximum delay: 90 minutes, run timeout: 61.5 seconds)")]
    public async Task The_first_line_names_both_limits_with_their_units(string delay, string? timeout, string limits)
    {
        await using var scene = await StartAsync();
        var options = new JobOptions
        {
            MaxDelay = TimeSpan.Parse(delay, CultureInfo.InvariantCulture),
            RunTimeout = timeout is null ? null : TimeSpan.Parse(timeout, CultureInfo.InvariantCulture),
        };

        var copy = scene.Start("a", options: options);

        Assert.Contains(limits, copy.Logged("").First().Message, StringComparison.Ordinal);
        Assert.Single(copy.Logged("This instance is the leader"));
    }

    [Fact]
    public async Task A_waiting_job_writes_once_an_hour_and_leaves_its_record_alone()
    {
        await using var scene = await StartAsync();
        scene.Start("a", "0 4 * * *");
        scene.Start("b", "0 4 * * *");
        var before = scene.Zk.Servers[0].LastZxid;

        scene.AdvanceTo("03:29:49");
        Assert.Equal(before, scene.Zk.Servers[0].LastZxid);
        scene.AdvanceTo("03:59:59");
        Assert.Equal(before + 1, scene.Zk.Servers[0].LastZxid);
        scene.AdvanceTo("04:00:00");
        Assert.Equal(["a: 04:00 #1 at 04:00:00"], scene.Starts);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(365 * 2000)]
    public async Task After_downtime_only_the_latest_passed_time_runs(int days)
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:00").AddDays(-days));

        var copy = scene.Start("a", EachMinute);

        Assert.Equal(["a: 02:29 #1 at 02:29:50"], scene.Starts);
        Assert.Single(copy.Logged("02:00:00Z until before 2027-02-05 02:29:00Z"));
        Assert.Equal(At("02:30"), (await scene.RecordAsync()).Next);
    }

    [Theory]
    [InlineData(50, "Succeeded", 2)]
    [InlineData(49, "Missed", 1)]
    public async Task A_time_that_is_later_than_the_limit_is_missed_and_the_next_one_runs(
        int maxDelay, string outcome, int starts)
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:29"));

        var copy = scene.Start(
            "a", EachMinute, options: new() { MaxDelay = TimeSpan.FromSeconds(maxDelay), Attempts = 3 });

        var last = await scene.LastAsync();
        Assert.Equal((At("02:29"), outcome), (last.Due, $"{last.Outcome}"));
        Assert.Equal(2 - starts, copy.Logged("missed").Count());
        scene.AdvanceTo("02:30:30");
        Assert.Equal((starts, "a: 02:30 #1 at 02:30:00"), (scene.Starts.Count, scene.Starts[^1]));
    }

    [Fact]
    public async Task A_long_run_is_not_overlapped_and_the_latest_passed_time_follows_it()
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", EachMinute, scene.Takes(150));
        scene.Start("b", EachMinute);

        scene.AdvanceTo("02:32:31");

        Assert.Equal(["a: 02:30 #1 at 02:30:00", "a: 02:32 #1 at 02:32:30"], scene.Starts);
        Assert.Single(copy.Logged("from 2027-02-05 02:31:00Z"));
    }

    [Fact]
    public async Task A_new_schedule_applies_from_now_on_and_starts_nothing_at_once()
    {
        await using var scene = await StartAsync();
        var old = scene.Start("old");
        scene.Start("new", "29,31 * * * *");

        old.Stop();
        scene.AdvanceTo("02:31:30");

        Assert.Equal(["new: 02:31 #1 at 02:31:00"], scene.Starts);
        Assert.Equal("29,31 * * * *", (await scene.RecordAsync()).Schedule);
    }

    [Fact]
    public async Task A_run_that_the_old_schedule_owes_stays_owed()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:15"));

        scene.Start("new", "0 12 * * *");

        Assert.Equal(["new: 02:15 #1 at 02:29:50"], scene.Starts);
        Assert.Equal(At("12:00"), (await scene.RecordAsync()).Next);
    }

    [Theory]
    [InlineData(301, "b", "02:30:00")]
    [InlineData(-301, "b", "02:30:00")]
    [InlineData(300, "a", "02:30:00")]
    [InlineData(-300, "a", "02:35:00")]
    public async Task A_run_waits_for_both_clocks_and_a_copy_with_a_wrong_one_resigns(
        int seconds, string leader, string start)
    {
        await using var scene = await StartAsync();
        var clock = new ShiftedClock(scene.Clock, TimeSpan.FromSeconds(seconds));
        var copy = scene.Start("a", configure: options => options with { TimeProvider = clock });
        var ownTime = $"{clock.GetUtcNow():u}";
        scene.Start("b");

        scene.AdvanceTo("02:36:00");

        Assert.Equal([$"{leader}: 02:30 #1 at {start}"], scene.Starts);
        Assert.Equal(leader == "b", copy.Logged($"{ownTime}, but the server's shows 2027-02-05 02:29:50Z").Any());
    }

    [Fact]
    public async Task A_host_whose_clock_is_slow_runs_each_time_late_and_misses_none()
    {
        await using var scene = await StartAsync();
        var clock = new ShiftedClock(scene.Clock, TimeSpan.FromMinutes(-2));
        var strict = new JobOptions { MaxDelay = TimeSpan.FromSeconds(1) };
        scene.Start("a", EachMinute, options: strict, configure: options => options with { TimeProvider = clock });

        scene.AdvanceTo("02:34:01");

        Assert.Equal(["a: 02:30 #1 at 02:32:00", "a: 02:31 #1 at 02:33:00", "a: 02:32 #1 at 02:34:00"], scene.Starts);
    }

    // The operator's clock agrees with the leader's. The server's clock is behind both, or ahead of both.
    [Theory]
    [InlineData(45, "02:30:30", "02:30:31")]
    [InlineData(290, "02:30:30", "02:30:31")]
    [InlineData(-45, "02:32:00", "02:32:01")]
    public async Task A_run_is_not_overdue_before_its_timeout_whatever_the_servers_clock_shows(
        int seconds, string healthyUntil, string overdueAt)
    {
        await using var scene = await StartAsync();
        var clock = new ShiftedClock(scene.Clock, TimeSpan.FromSeconds(seconds));
        await scene.StoreAsync(At("02:30"));
        JobWork deaf = (run, leadership, _) => scene.Takes(100)(run, leadership, CancellationToken.None);
        var limited = new JobOptions { RunTimeout = TimeSpan.FromSeconds(30) };
        scene.Start("a", work: deaf, options: limited, configure: options => options with { TimeProvider = clock });
        await using var client = scene.Zk.CreateClient(options => options with { TimeProvider = clock });
        var control = new JobControl(client, JobScene.Path);

        scene.AdvanceTo(healthyUntil);
        Assert.True(await control.GetStatusAsync() is { IsRunning: true, Alerts: [] });
        scene.AdvanceTo(overdueAt);
        Assert.Equal(["overdue"], (await control.GetStatusAsync()).Alerts);
        scene.AdvanceTo("02:33:00");
    }

    [Fact]
    public async Task After_the_clocks_were_set_back_by_less_than_an_hour_no_time_runs_again()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:33"), Success(At("02:32")));

        scene.Start("a", EachMinute);
        scene.AdvanceTo("02:33:30");

        Assert.Equal(["a: 02:33 #1 at 02:33:00"], scene.Starts);
    }

    [Fact]
    public async Task A_record_from_a_year_ahead_does_not_stall_the_job()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:30").AddDays(366), Success(At("02:30").AddDays(365)));

        var copy = scene.Start("a");

        Assert.True(await scene.RecordAsync() is { Last: null, LastSuccess: null });
        Assert.Single(copy.Logged("discards"));
        scene.AdvanceTo("02:30:01");
        Assert.Equal(["a: 02:30 #1 at 02:30:00"], scene.Starts);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public async Task A_restored_record_repeats_the_latest_time_unless_it_is_deleted(bool deletes, int starts)
    {
        await using var scene = await StartAsync();
        var first = scene.Start("a");
        var backup = await scene.Admin.GetAsync(RecordPath);
        scene.AdvanceTo("02:30:10");
        first.Stop();

        await scene.Admin.SetAsync(RecordPath, backup.Data);
        if (deletes)
            await scene.Admin.DeleteAsync(RecordPath);
        scene.Start("b");

        Assert.Equal(starts, scene.Starts.Count);
        Assert.Equal(At("02:30").AddDays(1), (await scene.RecordAsync()).Next);
    }

    private static JobRun Success(DateTimeOffset due) =>
        new() { Due = due, Attempt = 1, Outcome = JobOutcome.Succeeded };

    private sealed class ShiftedClock(TimeProvider clock, TimeSpan shift) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow() + shift;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            clock.CreateTimer(callback, state, dueTime, period);
    }
}
