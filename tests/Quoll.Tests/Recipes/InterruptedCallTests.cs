using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Calls of recipes continue if their session expires, or if the answers to other callers are lost.</summary>
public sealed class InterruptedCallTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Hop = TimeSpan.FromMilliseconds(10);
    private readonly TestClock _clock = new();

    [Theory]
    [InlineData("gathering")]
    [InlineData("barrier")]
    [InlineData("set barrier")]
    [InlineData("value")]
    [InlineData("lock")]
    [InlineData("semaphore")]
    public async Task A_call_continues_whenever_its_session_expires(string recipe)
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        for (var hops = 0; hops < 40; hops++)
        {
            await using var client = zk.CreateClient();
            var session = await client.GetSessionAsync();
            zk.Faults.DelayClients(Hop);
            var call = CallAsync(recipe, client, $"/{hops}/a");
            _clock.Advance(hops * Hop);

            await zk.ExpireSessionAsync(session.Id);
            zk.Faults.Heal();
            _clock.Advance(TimeSpan.FromSeconds(5));

            await call.WaitAsync(Patience);
        }
    }

    [Theory]
    [InlineData(true, 40)]
    [InlineData(false, 40)]
    [InlineData(true, 100)]
    [InlineData(false, 100)]
    public async Task A_member_counts_once_if_a_restarted_server_still_has_its_old_session(bool isQueue, int outage)
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        await using var client = zk.CreateClient();
        var (queue, barrier) = (new GatheringQueue(client, "/group", 2), new DoubleBarrier(client, "/group", 2));
        Task JoinAsync() => isQueue ? queue.JoinAsync(default).AsTask() : barrier.EnterAsync().AsTask();
        var session = await client.GetSessionAsync();
        var first = JoinAsync();
        _clock.Advance(TimeSpan.FromSeconds(1));

        await zk.Servers[0].StopAsync();
        _clock.Advance(TimeSpan.FromSeconds(outage));
        await zk.Servers[0].StartAsync();
        first = first.IsFaulted ? JoinAsync() : first;
        _clock.Advance(TimeSpan.FromSeconds(10));

        Assert.NotSame(session, await client.GetSessionAsync());
        Assert.Equal(1, await (isQueue ? queue.CountAsync() : barrier.CountAsync()));
        Assert.False(first.IsCompleted);
        await Task.WhenAll(first, JoinAsync()).WaitAsync(Patience);
    }

    [Theory]
    [InlineData(OpCode.Multi, OpCode.Multi)]
    [InlineData(OpCode.Multi, OpCode.Sync)]
    [InlineData(OpCode.Sync, OpCode.GetData)]
    public async Task Each_addition_counts_once_if_answers_in_a_row_are_lost(OpCode first, OpCode second)
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        await using var client = zk.CreateClient();
        var counter = new DistributedCounter(client, "/count");
        await counter.AddAsync(0);
        zk.Faults.DelayClients(Hop);
        var sums = new List<Task<long>>();
        for (var i = 0; i < 16; i++)
        {
            sums.Add(counter.AddAsync(1).AsTask());
            _clock.Advance(Hop * 1.5);
            zk.Faults.DropNextReply(i % 2 == 0 ? first : second);
        }

        _clock.Advance(Patience);
        zk.Faults.Heal();

        var all = await Task.WhenAll(sums).WaitAsync(Patience);
        Assert.Equal(Enumerable.Range(1, sums.Count), all.Select(sum => (int)sum).Order());
    }

    [Fact]
    public async Task A_change_by_a_client_that_is_bound_to_an_ended_session_throws()
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        await using var client = zk.CreateClient();
        var session = await client.GetSessionAsync();
        var value = new SharedValue(client.InSession(session), "/value");
        await zk.ExpireSessionAsync(session.Id);

        var change = Task.Run(() => value.TrySetAsync(default, 0).AsTask());

        await Assert.ThrowsAsync<SessionExpiredException>(() => change.WaitAsync(Patience));
    }

    private static Task CallAsync(string recipe, ZooKeeperClient client, string path) => recipe switch
    {
        "gathering" => new GatheringQueue(client, path, 1).JoinAsync(default).AsTask(),
        "barrier" => new DoubleBarrier(client, path, 1).EnterAsync().AsTask(),
        "set barrier" => new DistributedBarrier(client, path).SetAsync().AsTask(),
        "value" => new SharedValue(client, path).GetAsync().AsTask(),
        "lock" => new DistributedLock(client, path).AcquireAsync().AsTask(),
        _ => new DistributedSemaphore(client, path, 1).AcquireAsync().AsTask(),
    };
}
