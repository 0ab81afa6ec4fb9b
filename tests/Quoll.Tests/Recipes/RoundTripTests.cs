using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>The round trips of calls whose input can be large. The clock moves only when a test moves it.</summary>
public sealed class RoundTripTests : LoopScene
{
    private const double RoundTrip = 0.02;

    [Fact]
    public async Task A_cache_loads_ten_thousand_znodes_in_a_few_round_trips()
    {
        await Admin.CreateAsync("/tree");
        await FillAsync(10_000);
        TreeCache? cache = null;

        var trips = Count(() => cache = new TreeCache(Client, "/tree"), () => cache!.Snapshot.Count == 10_001);

        await cache!.DisposeAsync();
        Assert.InRange(trips, 1, 16);
    }

    [Fact]
    public async Task A_cache_with_a_watch_on_each_znode_loads_new_children_together()
    {
        await Admin.CreateAsync("/tree");
        await using var cache = new TreeCache(Client, "/tree", new TreeCacheOptions { WatchesEachToo = true });
        Pass(0);

        var trips = Count(() => _ = FillAsync(200), () => cache.Snapshot.Count == 201);

        // The first is that of the transaction.
        Assert.InRange(trips - 1, 1, 8);
    }

    [Fact]
    public async Task A_cache_reads_a_changed_parent_without_its_list()
    {
        await Admin.CreateAsync("/tree");
        await FillAsync(100);
        await using var cache = new TreeCache(Client, "/tree");
        Pass(0);

        var trips = Count(
            () => _ = Admin.SetAsync("/tree", "new").AsTask(), () => cache.Snapshot.Root!.Data.Length > 0);

        Assert.Equal(2, trips);
    }

    [Fact]
    public async Task A_hundred_contenders_are_read_in_three_round_trips()
    {
        await Admin.CreateAsync("/lock");
        for (var contender = 0; contender < 100; contender++)
            await Admin.CreateAsync($"/lock/_c_{Guid.NewGuid()}-lock-", "x", CreateMode.EphemeralSequential);

        Assert.Equal(3, Count(() => new DistributedLock(Client, "/lock").GetContendersAsync().AsTask()));
    }

    [Fact]
    public async Task A_loop_takes_and_completes_an_item_in_two_round_trips()
    {
        var (queue, done) = (new WorkQueue(Client, "/mail"), 0);
        for (var item = 0; item < 100; item++)
            await queue.EnqueueAsync(new byte[100]);

        var trips = Count(() => _ = queue.RunAsync((_, _) => (Task)Task.FromResult(done++), Stop), () => done == 100);

        Assert.InRange(trips, 100, 212);
    }

    [Fact]
    public async Task Several_locks_are_released_in_one_round_trip()
    {
        var held = await new MultiLock(Client, Enumerable.Range(0, 10).Select(each => $"/locks/{each}")).AcquireAsync();

        Assert.Equal(1, Count(() => held.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task A_member_joins_in_one_round_trip_and_leaves_in_two()
    {
        await Client.CreateAsync("/group");
        Task<IAsyncDisposable>? joining = null;

        Assert.Equal(1, Count(() => joining = JoinAsync()));
        var member = await joining!;
        Assert.Equal(2, Count(() => member.DisposeAsync().AsTask()));

        async Task<IAsyncDisposable> JoinAsync() =>
            await new GroupMembership(Client, "/group").JoinAsync("me").ConfigureAwait(false);
    }

    [Theory]
    [InlineData(3), InlineData(12)]
    public void The_number_of_missing_parents_does_not_matter(int depth)
    {
        var path = string.Concat(Enumerable.Repeat("/a", depth));

        // Two of them read the ACLs of the root, and of the new parents.
        Assert.Equal(
            7, Count(() => Client.CreateAsync(path, "", new CreateOptions { CreatesParents = true }).AsTask()));
    }

    private Task<TransactionResult[]> FillAsync(int count) => Admin.CommitAsync(Enumerable.Range(0, count)
        .Aggregate(new Transaction(), (all, child) => all.Create($"/tree/{child}", new byte[10]))).AsTask();

    private int Count(Func<Task> call)
    {
        Task? task = null;
        var trips = Count(() => task = call(), () => task!.IsCompleted);
        Assert.True(task!.IsCompletedSuccessfully);
        return trips;
    }

    private int Count(Action begin, Func<bool> isDone)
    {
        Pass(0);
        Zk.Faults.DelayClients(TimeSpan.FromSeconds(RoundTrip / 2));
        begin();
        var trips = 0;
        for (; !isDone() && trips < 1000; trips++)
            Pass(RoundTrip);
        Zk.Faults.DelayClients(TimeSpan.Zero);
        Pass(RoundTrip);
        return trips;
    }
}
