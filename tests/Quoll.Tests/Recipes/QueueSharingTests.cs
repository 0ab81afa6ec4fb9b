using System.Text;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>How the consumers of a work queue share its items, and what an item costs.</summary>
public sealed class QueueSharingTests : QueueScene
{
    [Fact]
    public async Task An_item_costs_three_transactions_however_many_loops_wait()
    {
        _ = Run(Succeed, loops: 12);
        await PutAsync("makes the znodes");
        var before = Transactions;

        for (var item = 0; item < 20; item++)
            await PutAsync("mail");

        Assert.Equal(21, Attempts.Count);
        Assert.Equal(3 * 20, Transactions - before);
        Assert.Empty(await NamesAsync("attempts"));
    }

    [Fact]
    public async Task An_idle_fleet_learns_not_to_claim_each_item()
    {
        await PutAsync("makes the znodes");
        for (var host = 0; host < 20; host++)
            _ = Run(Succeed, client: Connect());
        Zk.Faults.DelayClients(TimeSpan.FromMilliseconds(5));
        Trickle(10);
        var before = Transactions;

        Trickle(20);
        Zk.Faults.Heal();

        Assert.Equal(31, Attempts.Count);
        Assert.InRange(Transactions - before, 3 * 20, 5 * 20);
    }

    [Fact]
    public async Task Many_processes_work_at_once_on_a_backlog()
    {
        await PutAsync([.. Enumerable.Repeat("mail", 800)]);
        ZooKeeperClient[] hosts = [.. Enumerable.Range(0, 32).Select(_ => Connect())];
        Pass(0);
        Zk.Faults.DelayClients(TimeSpan.FromMilliseconds(20));
        foreach (var host in hosts)
            _ = Run((_, token) => TakeAsync(0.2, token), client: host);

        Pass(6);
        Zk.Faults.Heal();
        Pass(1);

        // Without any lost claim, each would begin three items a second.
        Assert.InRange(Attempts.Count(attempt => attempt.At is > 3 and <= 6), 32 * 2 * 3, 32 * 4 * 3);
    }

    [Fact]
    public async Task A_consumer_that_waits_has_no_znode_for_which_others_could_wait()
    {
        _ = Run(Succeed);

        var children = await Admin.GetChildrenAsync(Mail);

        Assert.Equal(["entries", "taken"], children.Names.Order(StringComparer.Ordinal));
        Assert.Empty(await NamesAsync("taken"));
    }

    [Fact]
    public async Task A_take_gets_an_urgent_item_whose_event_is_still_under_way()
    {
        await PutAsync("held", "ordinary");
        var queue = new WorkQueue(Client, Mail);
        await using var held = await queue.TakeAsync();
        Zk.Faults.DelayClients(TimeSpan.FromMilliseconds(10));
        _ = Admin.CreateAsync($"{Mail}/entries/entry-001-", "urgent", CreateMode.PersistentSequential).AsTask();
        Pass(0.015);

        var taking = queue.TakeAsync().AsTask();
        Pass(1);
        Zk.Faults.Heal();

        await using var item = await taking;
        Assert.Equal("urgent", TextOf(item));
    }

    [Fact]
    public async Task A_take_waits_for_the_new_list_after_missed_events()
    {
        await PutAsync("held", "ordinary");
        var queue = new WorkQueue(Connect(own => own with { WatchBuffer = 1 }), Mail);
        await using var held = await queue.TakeAsync();
        var burst = new Transaction();
        foreach (var priority in Enumerable.Range(1, 50).Reverse())
            burst.Create($"{Mail}/entries/entry-{priority:D3}-", default, CreateMode.PersistentSequential);
        Zk.Faults.DelayClients(TimeSpan.FromMilliseconds(10));
        _ = Admin.CommitAsync(burst).AsTask();
        Pass(0.005);

        var taking = queue.TakeAsync().AsTask();
        Pass(1);
        Zk.Faults.Heal();

        await using var item = await taking;
        Assert.Equal(1, item.Priority);
    }

    // On the thread pool, a caller may run before the loop that reads the events.
    [Fact]
    public async Task A_lone_consumer_gets_its_own_new_and_abandoned_items_in_the_exact_order()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = new ZooKeeperClient(new ScriptedLine(zk).Options);
        var queue = new WorkQueue(client, Mail);
        await queue.EnqueueAsync("ordinary"u8.ToArray());
        await using var items = queue.ConsumeAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator();
        for (var round = 0; round < 300; round++)
        {
            await queue.EnqueueAsync(Encoding.UTF8.GetBytes($"{round}"), new EnqueueOptions { Priority = 1 });
            Assert.True(await items.MoveNextAsync());
            Assert.Equal($"{round}", TextOf(items.Current));
            await items.Current.AbandonAsync();
            Assert.True(await items.MoveNextAsync());
            Assert.Equal(($"{round}", 2), (TextOf(items.Current), items.Current.Attempt));
            Assert.True(await items.Current.CompleteAsync());
        }
    }

    [Fact]
    public async Task Abandoned_items_keep_their_places_although_one_was_delayed()
    {
        var queue = new WorkQueue(Client, Mail);
        await queue.EnqueueAsync("a"u8.ToArray(), new EnqueueOptions { NotBefore = Clock.GetUtcNow() });
        await PutAsync("b", "c", "d");
        WorkItem[] held = [await queue.TakeAsync(), await queue.TakeAsync(), await queue.TakeAsync()];

        await held[1].AbandonAsync();
        await held[0].AbandonAsync();

        WorkItem[] again = [await queue.TakeAsync(), await queue.TakeAsync(), await queue.TakeAsync()];
        Assert.Equal(["a", "b", "d"], again.Select(TextOf));
    }

    [Theory]
    [InlineData("taken", 1)]
    [InlineData("entries", 0)]
    public async Task Deleting_a_claim_or_an_item_cancels_its_work(string parent, int left)
    {
        await PutAsync("a");
        var item = await new WorkQueue(Client, Mail).TakeAsync();

        await Admin.DeleteAsync($"{Mail}/{parent}/{NameOf(0)}");
        Pass(0);

        Assert.True(item.Lost.IsCancellationRequested);
        Assert.False(await item.CompleteAsync());
        Pass(0);
        Assert.Empty(await NamesAsync("taken"));
        Assert.Equal(left, (await NamesAsync("entries")).Length);
        Assert.Equal(left, (await NamesAsync("attempts")).Length);
    }

    [Fact]
    public async Task The_server_refuses_the_completion_of_a_namesake()
    {
        await using var zk = await Ensembles.StartAsync();
        var line = new ScriptedLine(zk);
        await using var frozen = new ZooKeeperClient(line.Options);
        await using var other = zk.CreateClient();
        var queue = new WorkQueue(other, Mail);
        await queue.EnqueueAsync("old"u8.ToArray());
        var old = await new WorkQueue(frozen, Mail).TakeAsync();
        var completion = line.HoldRequest(OpCode.Multi);
        var completing = old.CompleteAsync().AsTask();
        await completion.UntilReachedAsync();

        await other.DeleteRecursiveAsync(Mail);
        await queue.EnqueueAsync("new"u8.ToArray());
        await using var namesake = await queue.TakeAsync();
        completion.Release();

        Assert.False(await completing);
        Assert.Equal(old.Path, namesake.Path);
        Assert.True(await namesake.CompleteAsync());
    }

    [Fact]
    public async Task The_completion_of_an_item_costs_the_other_processes_no_request()
    {
        await PutAsync("a");
        var item = await new WorkQueue(Client, Mail).TakeAsync();
        _ = Run(Succeed, client: Connect());
        var before = Zk.Faults.Messages;

        await item.CompleteAsync();
        Pass(0);

        // The request and its answer, and two events for each process. The first then removes its two watches.
        Assert.InRange(Zk.Faults.Messages - before, 1, 2 + 4 + 4);
    }

    [Fact]
    public async Task A_loop_reports_its_metrics()
    {
        const string Measured = "/measured";
        using var items = new MetricCollector<int>(null, Telemetry.Name, "zookeeper.queue.items");
        using var waits = new MetricCollector<double>(null, Telemetry.Name, "zookeeper.queue.wait.duration");
        using var attempts = new MetricCollector<double>(null, Telemetry.Name, "zookeeper.queue.attempt.duration");
        using var dead = new MetricCollector<long>(null, Telemetry.Name, "zookeeper.queue.dead_letters");
        var queue = new WorkQueue(Client, Measured, new WorkQueueOptions { MaxAttempts = 1 });
        await queue.EnqueueAsync("poison"u8.ToArray());
        await queue.EnqueueAsync("later"u8.ToArray(), new EnqueueOptions { NotBefore = Clock.GetUtcNow().AddDays(1) });
        Pass(7);

        _ = queue.RunAsync(FailSlowlyAsync, Stop);
        Pass(3);
        items.RecordObservableInstruments();

        Assert.Equal(1, Own(items).Value);
        Assert.Equal(7, Own(waits).Value, 1);
        Assert.Equal((2, "failed"), (Own(attempts).Value, (string?)Own(attempts).Tags["zookeeper.state"]));
        Assert.Equal(1, Own(dead).Value);

        async Task FailSlowlyAsync(WorkItem item, CancellationToken token)
        {
            await TakeAsync(2, token);
            await Fail(item, token);
        }

        static CollectedMeasurement<T> Own<T>(MetricCollector<T> all)
            where T : struct => all.GetMeasurementSnapshot().Single(each => each.Tags["zookeeper.path"] is Measured);
    }

    [Fact]
    public async Task The_gauges_report_nothing_without_a_session()
    {
        const string CutOff = "/cut-off";
        using var items = new MetricCollector<int>(null, Telemetry.Name, "zookeeper.queue.items");
        _ = new WorkQueue(Client, CutOff).RunAsync(Fail, Stop);
        await new WorkQueue(Admin, CutOff).EnqueueAsync(default);
        Pass(1);
        Assert.Equal(1, Reports());

        Zk.Faults.Freeze(Zk.Servers[0]);
        Pass(15);
        Assert.Equal(0, Reports());
        Zk.Faults.Heal();
        Pass(15);
        Assert.Equal(1, Reports());

        int Reports()
        {
            items.RecordObservableInstruments();
            return items.GetMeasurementSnapshot(clear: true).Count(each => each.Tags["zookeeper.path"] is CutOff);
        }
    }

    private void Trickle(int items)
    {
        for (var item = 0; item < items; item++)
        {
            _ = new WorkQueue(Admin, Mail).EnqueueAsync("mail"u8.ToArray()).AsTask();
            Pass(2);
        }
    }
}
