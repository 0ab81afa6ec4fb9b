using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Requests;

namespace Quoll.Tests.Recipes;

/// <summary>Those who do not consume a long queue read no long list.</summary>
public sealed class LongQueueTests : QueueScene
{
    private const int MaxNames = 150;

    /// <summary>A reply of this size has room for <see cref="MaxNames"/>, but not for 200 names.</summary>
    private const int MaxResponse = 4000;

    private volatile bool _isCut;

    [Theory]
    [InlineData(1, 3, 3, "paused dead")]
    [InlineData(1, 200, 1, "paused dead failing")]
    [InlineData(200, 210, 0, "paused dead")]
    public async Task A_status_takes_the_size_of_each_long_list_from_its_stat(
        int claims, int records, int listed, string alerts)
    {
        await FillAsync(300);
        await CreateAsync("attempts", 0, records, """{"attempts":1}""");
        await CreateAsync("taken", 0, claims);
        await CreateAsync("dead/entries", 0, 200);
        await QueuePause.SetAsync(Admin, Mail, true, Stop);

        var status = await ReadAsync();

        Assert.True(status.IsPartial);
        Assert.Equal((300, claims, 200), (status.Count, status.InWork, status.Dead));
        Assert.Equal((records - claims, listed), (status.Failing, status.Items.Count));
        Assert.Equal(alerts, string.Join(' ', status.Alerts));
    }

    [Fact]
    public async Task A_status_is_whole_up_to_its_limit()
    {
        await FillAsync(MaxNames);
        Assert.False((await ReadAsync()).IsPartial);
        await PutAsync("one more");
        Assert.True((await ReadAsync()).IsPartial);
    }

    [Fact]
    public async Task A_record_without_its_item_is_no_failure_in_a_partial_status()
    {
        await FillAsync(200);
        await StoreRecordAsync(999, """{"attempts":9,"failures":9}""");

        var status = await ReadAsync();

        Assert.Equal((200, 0), (status.Count, status.Failing));
        Assert.Empty(status.Alerts);
    }

    [Fact]
    public async Task A_sample_finds_the_front_of_a_backlog_behind_completed_and_failing_items()
    {
        await FillAsync(100);
        await StoreRecordAsync(0, """{"attempts":1}""");
        for (var number = 1; number < 100; number++)
            await Admin.DeleteAsync($"{Mail}/entries/{NameOf(number)}");
        Pass(60);
        var front = Clock.GetUtcNow();
        await PutAsync("front");
        Pass(60);
        await CreateAsync("entries", 101, 300);

        Assert.Equal(front, (await ReadAsync()).Oldest);
    }

    [Fact]
    public async Task The_health_check_of_a_long_queue_lists_no_items_and_still_finds_an_overdue_one()
    {
        await FillAsync(ListLimit.Short + 1);
        var services = new ServiceCollection().AddLogging().AddSingleton(ConnectNarrowly());
        services.AddHealthChecks().AddWorkQueue(Mail);
        await using var provider = services.BuildServiceProvider();
        var checks = provider.GetRequiredService<HealthCheckService>();

        var fresh = (await checks.CheckHealthAsync()).Entries[Mail];
        Pass(601);
        var late = (await checks.CheckHealthAsync()).Entries[Mail];

        Assert.Equal((HealthStatus.Healthy, HealthStatus.Degraded), (fresh.Status, late.Status));
        Assert.Contains("only a sample", fresh.Description, StringComparison.Ordinal);
        Assert.Contains("overdue", late.Description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_lost_reply_a_producer_searches_a_long_queue_without_a_list(bool hasLeft)
    {
        var queue = new WorkQueue(ConnectNarrowly(), Mail, new() { MaxItems = 100_000 });
        await FillAsync(ListLimit.Short);
        await queue.EnqueueAsync("first"u8.ToArray());
        var name = NameOf(ListLimit.Short + 1);
        _isCut = true;
        Zk.Faults.DropNextReply(OpCode.Multi);
        var adding = queue.EnqueueAndGetNameAsync("own"u8.ToArray()).AsTask();
        Pass(0);
        await CreateAsync("entries", ListLimit.Short + 2, 100);
        if (hasLeft)
            await Admin.DeleteAsync($"{Mail}/entries/{name}");

        _isCut = false;
        Pass(2);

        Assert.Equal(hasLeft ? null : name, await adding);
    }

    private ZooKeeperClient ConnectNarrowly()
    {
        var client = Connect(options => options with
        {
            MaxResponse = MaxResponse,
            Connect = (host, port, token) => _isCut ? throw new IOException("cut") : Zk.ConnectAsync(host, port, token),
        });
        Pass(0);
        return client;
    }

    private Task<QueueStatus> ReadAsync() =>
        QueueStatus.ReadAsync(new ClientReads(ConnectNarrowly(), Stop), Mail, MaxNames);

    private async Task FillAsync(int count)
    {
        await PutAsync("a");
        await CreateAsync("entries", 1, count - 1);
    }

    private async Task CreateAsync(string parent, int first, int count, string data = "")
    {
        await Admin.PutAsync($"{Mail}/{parent}", "");
        var bytes = Encoding.UTF8.GetBytes(data);
        foreach (var numbers in Enumerable.Range(first, count).Chunk(2000))
        {
            await Admin.CommitAsync(numbers.Aggregate(
                new Transaction(), (all, number) => all.Create($"{Mail}/{parent}/{NameOf(number)}", bytes)));
        }
    }
}
