using Quoll.Client;
using Quoll.Protocol.Records;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Requests;

namespace Quoll.Tests.Recipes;

/// <summary>The status of a queue that is paused, idle, old or changing.</summary>
public sealed class QueueStatusTests : QueueScene
{
    [Fact]
    public async Task A_hundred_waiting_items_are_listed_by_priority_and_a_hundred_delayed_ones_by_time()
    {
        var (queue, start) = (new WorkQueue(Admin, Mail), Clock.GetUtcNow());
        await PutAsync([.. Enumerable.Repeat("a", 150)]);
        await queue.EnqueueAsync(default, new() { Priority = 7 });
        for (var hours = 150; hours > 0; hours--)
            await queue.EnqueueAsync(default, new() { NotBefore = start.AddHours(hours) });

        var untried = (await ReadAsync()).Untried;

        Assert.Equal(
            ["entry-007-0000000150", .. Enumerable.Range(0, 99).Select(NameOf)],
            untried.Take(100).Select(item => item.Name));
        Assert.Equal(
            Enumerable.Range(1, 100).Select(hours => (DateTimeOffset?)start.AddHours(hours)),
            untried.Skip(100).Select(item => item.NextAttempt));
    }

    [Fact]
    public async Task A_pause_is_an_alert_in_place_of_overdue_and_is_no_claim()
    {
        await PutAsync("a");
        Pass(601);

        await QueuePause.SetAsync(Admin, Mail, true, Stop);
        await QueuePause.SetAsync(Admin, Mail, true, Stop);
        var paused = await ReadAsync();
        await QueuePause.SetAsync(Admin, Mail, false, Stop);
        await QueuePause.SetAsync(Admin, Mail, false, Stop);

        Assert.Equal(["paused"], paused.Alerts);
        Assert.Equal((1, 0, 0, false), (paused.Count, paused.InWork, paused.Items.Count, paused.IsIdle));
        Assert.Equal(["overdue"], (await ReadAsync()).Alerts);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("""{"attempts":1,"open":true}""")]
    public async Task A_queue_is_idle_once_an_item_has_been_due_for_ten_seconds_and_none_is_in_work(string? record)
    {
        await PutAsync("a", "b");
        for (var number = 0; number < 2 && record is not null; number++)
            await StoreRecordAsync(number, record);

        Pass(9);
        Assert.False((await ReadAsync()).IsIdle);
        Pass(1);
        Assert.True((await ReadAsync()).IsIdle);
        _ = Run(Hang);
        Assert.False((await ReadAsync()).IsIdle);
    }

    [Theory]
    [InlineData(1_647_483_000, false)]
    [InlineData(1_647_484_000, true)]
    [InlineData(int.MaxValue - 1, true)]
    public async Task Few_sequence_numbers_are_an_alert_until_the_entries_are_recreated(int counter, bool isAlert)
    {
        await PutAsync("a");
        _ = Run(Succeed);
        var jump = $"{Mail}/entries/quoll-raises-counter-to-{counter}";
        await Admin.CommitAsync(new Transaction().Create(jump).Delete(jump));
        await PutAsync("b");
        Assert.Equal(isAlert ? ["numbers"] : [], (await ReadAsync()).Alerts);

        await Admin.DeleteAsync($"{Mail}/entries");
        Pass(1);
        await Admin.PutAsync($"{Mail}/entries", "");
        await PutAsync("c", "d");
        Pass(1);

        Assert.Empty((await ReadAsync()).Alerts);
        Assert.Equal(["a", "b", "c", "d"], Tried);
    }

    [Theory]
    [InlineData("attempts")]
    [InlineData("taken")]
    public async Task An_item_that_is_completed_during_the_read_is_not_failing(string before)
    {
        await PutAsync("a");
        await using var item = await new WorkQueue(Client, Mail).TakeAsync();
        var reads = new Interrupted(new(Admin, Stop), $"{Mail}/{before}/{NameOf(0)}", item);

        var status = await QueueStatus.ReadAsync(reads, Mail, ListLimit.Short);

        Assert.Equal((0, 0, 0, 0), (status.Count, status.InWork, status.Failing, status.Items.Count));
    }

    [Fact]
    public async Task Attempts_without_a_failure_name_the_time_that_a_stop_allows()
    {
        await PutAsync("long");
        await StoreRecordAsync(0, """{"attempts":5}""");

        Assert.Matches("none has failed.*StopTimeout", Assert.Single((await ReadAsync()).PublicReasons).Text);
    }

    private ValueTask<QueueStatus> ReadAsync() => QueueStatus.ReadAsync(Admin, Mail);

    /// <summary>Completes an item just before a znode is read. Later reads wait for that.</summary>
    private sealed class Interrupted(ClientReads reads, string before, WorkItem item) : IZnodeReads
    {
        private Task _completion = Task.CompletedTask;

        public DateTimeOffset Now => reads.Now;

        public Task<string[]> ListAsync(string parent) => reads.ListAsync(parent);

        public ValueTask<List<(string Path, Znode Znode)>> GetChildrenAsync(string parent) =>
            reads.GetChildrenAsync(parent);

        public async Task<Znode?> GetAsync(string path)
        {
            if (path == before)
                _completion = item.CompleteAsync().AsTask();
            await _completion;
            return await reads.GetAsync(path);
        }

        public Task<Stat?> StatAsync(string path) => reads.StatAsync(path);
    }
}
