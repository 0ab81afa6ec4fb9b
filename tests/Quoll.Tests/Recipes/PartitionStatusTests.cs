using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>Unowned, failing and stuck partitions, in the status, the log and the metrics.</summary>
public sealed class PartitionStatusTests : PartitionScene
{
    private bool _isBroken = true;

    [Fact]
    public async Task A_healthy_group_has_no_alert_and_writes_no_report()
    {
        Start("b", 4);
        Start("a", 4);
        var before = Zk.Servers[0].LastZxid;
        Pass(60);

        var status = await StatusAsync();

        Assert.Equal((4, null), (status.Count, status.LastError));
        Assert.Equal(["a 2,3", "b 0,1"], status.Owners.Select(one => $"{one.Id} {string.Join(',', one.Partitions)}"));
        Assert.Empty(status.Alerts);
        Assert.Equal(before, Zk.Servers[0].LastZxid);
    }

    [Fact]
    public async Task A_group_without_members_has_that_alert_alone()
    {
        Assert.Equal(["noMembers"], (await StatusAsync()).Alerts);
        var member = Start("a", 3, FailsAsync);
        Pass(2);
        StopMember(member);
        Pass(20);

        var status = await StatusAsync();

        Assert.Equal(["noMembers"], status.Alerts);
        Assert.Equal([0, 1, 2], status.Unowned);
    }

    [Fact]
    public async Task Unowned_partitions_are_an_alert_ten_seconds_after_the_assignment()
    {
        await Admin.PutAsync($"{Path}/assignment", "30\n0-29 1-frozen\n");
        await Admin.PutAsync($"{Path}/members/1-frozen", "0-1");

        Pass(9.9);
        Assert.Empty((await StatusAsync()).Alerts);
        Pass(0.2);

        Assert.Equal([("unowned", "No member has partitions 2-29.")], (await StatusAsync()).Reasons);
    }

    [Theory]
    [InlineData(5, 6)]
    [InlineData(32, 2)]
    public async Task A_crash_loop_is_a_steady_alert_but_a_single_restart_is_none(int period, int sessions)
    {
        await Admin.PutAsync($"{Path}/members/0-crashing", "");
        Pass(600);
        for (var joins = 1; joins <= 10; joins++)
        {
            // As the znode of a crashed process, this one stays for a while, and nobody acts for it.
            await Admin.PutAsync($"{Path}/members/{joins}-crashing", "");
            await Admin.TryDeleteAsync($"{Path}/members/{joins - sessions}-crashing");
            Pass(period);
            Assert.Equal(joins > 1, (await StatusAsync()).Alerts.Contains("restarting"));
        }

        Pass(120);
        Assert.DoesNotContain("restarting", (await StatusAsync()).Alerts);
    }

    [Fact]
    public void A_member_logs_each_change_in_one_line_and_reports_the_size_of_its_group()
    {
        using var size = new MetricCollector<int>(null, Telemetry.Name, "zookeeper.group.partitions");
        _ = new PartitionGroup(Client, "/sized", 1000).RunAsync("a", (_, token) => TakeAsync(Forever, token), Stop);
        Pass(5);
        _ = new PartitionGroup(Admin, "/sized", 1000).RunAsync("b", (_, token) => TakeAsync(Forever, token), Stop);
        Pass(5);
        size.RecordObservableInstruments();
        StopLoops();

        Assert.Equal(
            ["1000 partitions. Gained: 0-999. Lost: none", "500 partitions. Gained: none. Lost: 500-999",
                "0 partitions. Gained: none. Lost: 0-499"],
            LoggedWith("Gained").Select(line => line.Split("/sized has ")[1]));
        Assert.Equal(1000, size.GetMeasurementSnapshot().Single(each => each.Tags["zookeeper.path"] is "/sized").Value);
    }

    [Theory]
    [InlineData(1, 6)]
    [InlineData(Forever, 34)]
    public async Task A_partition_is_failing_until_its_work_returns_or_has_run_for_thirty_seconds(int takes, int wellAt)
    {
        Start("a", 3, (lease, token) => _isBroken ? FailsAsync(lease, token) : TakeAsync(takes + 1, token));
        Pass(2);
        var status = await StatusAsync();
        Assert.Equal(["failing"], status.Alerts);
        Assert.Equal([1], status.Failing);
        Assert.Equal("Partition 1 at a: IOException: The server is broken.", status.LastError);
        Assert.Equal(status.LastError, status.Reports[Assert.Single(status.Owners)].Error);

        // The third run begins after three seconds.
        _isBroken = false;
        Pass(wellAt - 2.1);
        Assert.Equal([1], (await StatusAsync()).Failing);
        Pass(0.2);

        Assert.Empty((await StatusAsync()).Alerts);
    }

    [Fact]
    public async Task Work_that_misses_its_promise_is_stuck_and_logged_once_until_it_reports_again()
    {
        var lease = Start("a", 2, client: Client).Leases[1];
        lease.ReportProgress(TimeSpan.FromSeconds(5));

        Pass(4.9);
        Assert.Empty((await StatusAsync()).Alerts);
        Pass(10);
        Assert.Equal([1], (await StatusAsync()).Stuck);
        Assert.Equal(["stuck"], (await StatusAsync()).Alerts);
        lease.ReportProgress(TimeSpan.MaxValue);
        Pass(2);

        Assert.Empty((await StatusAsync()).Alerts);
        Assert.Equal("The work on the partitions 1 of /accounts makes no progress", Assert.Single(Logged).Message);
        Assert.Throws<ArgumentOutOfRangeException>(() => lease.ReportProgress(TimeSpan.Zero));
    }

    [Fact]
    public async Task A_promise_ends_with_its_run()
    {
        Start("a", 1, (lease, _) =>
        {
            lease.ReportProgress(TimeSpan.FromMilliseconds(1));
            return TakeAsync(0.3, CancellationToken.None);
        });

        // The member looks after two seconds, in the second pause.
        Pass(2.1);

        Assert.Empty((await StatusAsync()).Alerts);
    }

    [Fact]
    public async Task Work_that_ignores_its_token_for_ten_seconds_is_stuck_although_it_reports_progress()
    {
        var member = Start("a", 2, EndsAfter(partition => partition * 20));
        StopMember(member);

        Pass(9.9);
        Assert.Empty((await StatusAsync()).Stuck);
        Pass(1);
        member.Leases[1].ReportProgress(TimeSpan.FromHours(1));
        Pass(2);
        Assert.Equal([1], (await StatusAsync()).Stuck);
        Pass(8);

        Assert.Empty((await StatusAsync()).Stuck);
    }

    [Fact]
    public async Task A_report_has_the_name_of_its_member_in_each_session()
    {
        Start("a", 2, FailsAsync, Client);
        Pass(2);

        await ExpireAsync();
        Pass(5);

        var report = await Admin.GetAsync($"{Path}/reports/{await NameOfAsync("a")}");
        Assert.Equal("1\n\nPartition 1 at a: IOException: The server is broken.", report.Text);
        Assert.Equal(Client.Session!.Id, report.Stat.EphemeralOwner);
    }

    [Fact]
    public async Task A_refused_report_is_logged_once_and_the_member_works_on()
    {
        var member = Start("a", 2, FailsAsync, Client);
        await Admin.CreateAsync($"{Path}/reports", "", new CreateOptions { Acl = AclEntry.ReadOnly });

        Pass(20);

        Assert.Single(Logged, entry => entry.Message.Contains("/accounts/reports", StringComparison.Ordinal));
        Assert.False(member.Leases[0].IsLost);
    }

    [Fact]
    public async Task The_note_of_a_settled_assignment_is_no_missing_report()
    {
        Start("a", 2, (_, token) => TakeAsync(1000, token), Client);
        Pass(2);

        await Admin.SetAsync($"{Path}/members", "7");

        Assert.Empty((await StatusAsync()).Alerts);
    }

    [Fact]
    public async Task Trouble_that_a_quota_keeps_out_is_an_alert_until_its_report_fits()
    {
        var fails = new TaskCompletionSource();
        Start("a", 2, (lease, token) => fails.Task.IsCompleted
            ? FailsAsync(lease, token)
            : fails.Task.WaitAsync(token), Client);
        Pass(2);
        await LimitZnodesAsync(Path, 0);

        fails.SetException(new IOException());
        Pass(100);
        Assert.Equal(["unreported"], (await StatusAsync()).Alerts);
        await LimitZnodesAsync(Path, 100);
        Pass(90);

        Assert.Equal(["failing"], (await StatusAsync()).Alerts);
    }

    [Fact]
    public async Task Damaged_znodes_name_no_partitions()
    {
        await Admin.PutAsync($"{Path}/assignment", "2000000000\n0-1999999999 1-a\n");
        await Admin.PutAsync($"{Path}/members/1-a", "x");
        await Admin.PutAsync($"{Path}/reports/1-a", "0-1999999999");

        var status = await StatusAsync();

        Assert.Equal(0, status.Count);
        Assert.Empty(status.Failing.Concat(Assert.Single(status.Owners).Partitions));
    }

    [Fact]
    public void The_metric_counts_owned_failing_and_stuck_partitions_for_a_listener_that_begins_late()
    {
        const string Measured = "/measured-partitions";
        _ = new PartitionGroup(Client, Measured, 5).RunAsync(
            "a",
            (lease, token) =>
            {
                lease.ReportProgress(TimeSpan.FromSeconds(lease.Partition < 3 ? Forever : 1));
                return FailsAsync(lease, token);
            },
            Stop);
        Pass(2);
        using var metric = new MetricCollector<int>(null, Telemetry.Name, "zookeeper.partitions");

        Assert.Equal(["owned 5", "failing 1", "stuck 2"], Measure());
        StopLoops();
        Assert.Empty(Measure());

        IEnumerable<string> Measure()
        {
            metric.RecordObservableInstruments();
            return metric.GetMeasurementSnapshot(clear: true).Where(one => one.Tags["zookeeper.path"] is Measured)
                .Select(one => $"{one.Tags["zookeeper.state"]} {one.Value}");
        }
    }

    private Task FailsAsync(PartitionLease lease, CancellationToken token) =>
        lease.Partition == 1 ? throw new IOException("The server\nis broken.") : TakeAsync(Forever, token);

    private ValueTask<PartitionStatus> StatusAsync() => PartitionStatus.ReadAsync(Admin, Path);
}
