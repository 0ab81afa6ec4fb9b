using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>When the consumers of a work queue wake, and how many. Only the test moves the clock.</summary>
public sealed class QueueWakingTests
{
    private const string Path = "/work/queue";
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TestClock _clock = new();

    [Fact]
    public async Task A_delayed_item_is_handed_out_when_its_time_has_come()
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3, TimeProvider = _clock });
        await using var client = zk.CreateClient();
        var queue = new WorkQueue(client, Path);
        var delay = TimeSpan.FromMinutes(1);
        var later = new EnqueueOptions { NotBefore = _clock.GetUtcNow() + delay };
        await queue.EnqueueAsync("later"u8.ToArray(), later, Token);
        var taking = queue.TakeAsync(Token).AsTask();

        _clock.Advance(delay - Moment);
        Assert.Empty((await client.GetChildrenAsync($"{Path}/taken", Token)).Names);
        Assert.False(taking.IsCompleted);
        _clock.Advance(Moment);

        await using var item = await taking.WaitAsync(Timeout, Token);
        Assert.Equal("later"u8.ToArray(), item.Data.ToArray());
    }

    // The zxids show the number of transactions, including refused ones.
    [Fact]
    public async Task An_item_wakes_only_one_waiting_consumer()
    {
        const int Consumers = 12;
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3, TimeProvider = _clock });
        await using var client = zk.CreateClient();
        await using var producer = zk.CreateClient();
        var (queue, source) = (new WorkQueue(client, Path), new WorkQueue(producer, Path));
        await source.EnqueueAsync("makes the znodes"u8.ToArray(), cancellationToken: Token);
        await (await queue.TakeAsync(Token)).CompleteAsync(Token);
        using var end = new CancellationTokenSource();
        var waiting = Enumerable.Range(0, Consumers).Select(_ => queue.TakeAsync(end.Token).AsTask()).ToArray();
        Assert.Equal(Consumers, await LinedUpAsync());
        var before = (await client.CreateAsync("/before", cancellationToken: Token)).Stat.Czxid;

        await source.EnqueueAsync("work"u8.ToArray(), cancellationToken: Token);
        var item = await await Task.WhenAny(waiting).WaitAsync(Timeout, Token);
        Assert.Equal(Consumers - 1, await LinedUpAsync());

        // The new item, the receipt for its claim, the claim, and the consumer's place in the line.
        var after = (await client.CreateAsync("/after", cancellationToken: Token)).Stat.Czxid;
        Assert.InRange(after - before - 1, 3, 6);
        Assert.Equal(1, waiting.Count(task => task.IsCompleted));
        await item.CompleteAsync(Token);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting).WaitAsync(Timeout, Token));
        Assert.Equal(0, await LinedUpAsync());

        async Task<int> LinedUpAsync()
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            return (await client.GetChildrenAsync($"{Path}/takers", Token)).Names.Length;
        }
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;
}
