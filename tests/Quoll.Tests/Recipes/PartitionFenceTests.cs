using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>Fenced writes of a partition's owner, also together with an item for a queue.</summary>
public sealed class PartitionFenceTests : PartitionScene
{
    private const string Cursor = "/cursor";

    [Fact]
    public async Task After_a_handover_the_former_owner_writes_only_for_the_partition_that_stays()
    {
        var (kept, moved) = await OwnTwoAsync();
        await kept.Fenced.SetAsync(Cursor, "kept");
        await moved.Fenced.SetAsync(Cursor, "before");

        Start("b", 2);

        var error = await Assert.ThrowsAsync<LockLostException>(() => moved.Fenced.SetAsync(Cursor, "late").AsTask());
        Assert.StartsWith("This member does not own partition 1 any more", error.Message, StringComparison.Ordinal);
        Assert.Equal("before", (await Admin.GetAsync(Cursor)).Text);
        Assert.Equal(3, (await kept.Fenced.SetAsync(Cursor, "after")).Version);
    }

    [Fact]
    public async Task The_server_refuses_a_write_that_was_under_way_during_the_handover()
    {
        var (_, moved) = await OwnTwoAsync();
        var underWay = moved.Fenced.Guard(new Transaction()).Set(Cursor, "late"u8.ToArray());

        Start("b", 2);

        var error = await Assert.ThrowsAsync<TransactionFailedException>(() => Client.CommitAsync(underWay).AsTask());
        Assert.Equal((0, ErrorCode.BadVersion), (error.FailedIndex, error.Error));
    }

    [Fact]
    public async Task A_write_is_repeated_if_the_members_znode_has_a_newer_version()
    {
        var (lease, _) = await OwnTwoAsync();
        await Admin.SetAsync(await ZnodeOfAsync("a"), "0-1");
        await lease.Fenced.SetAsync(Cursor, "one");
        await Admin.SetAsync(await ZnodeOfAsync("a"), "0-1");

        await EnqueueAsync(Client, lease.Fenced);

        Assert.Equal((1, 2), await ItemsAndMovesAsync());
    }

    [Fact]
    public async Task No_write_overtakes_an_earlier_one_that_is_repeated()
    {
        var (lease, _) = await OwnTwoAsync();
        await Admin.SetAsync(await ZnodeOfAsync("a"), "0-1");
        Zk.Faults.DelayClients(TimeSpan.FromMilliseconds(10));
        var writes = new List<Task<Quoll.Protocol.Records.Stat>>();

        for (var write = 0; write < 20; write++)
        {
            writes.Add(lease.Fenced.SetAsync(Cursor, $"{write}").AsTask());
            Pass(0.005);
        }

        Pass(1);
        Zk.Faults.DelayClients(TimeSpan.Zero);
        Pass(1);
        Assert.Equal(Enumerable.Range(1, 20), (await Task.WhenAll(writes)).Select(stat => stat.Version));
    }

    [Fact]
    public async Task An_item_and_a_cursor_are_written_together_until_the_members_znode_is_deleted()
    {
        var (lease, _) = await OwnTwoAsync();
        await EnqueueAsync(Client, lease.Fenced);
        Assert.Equal((1, 1), await ItemsAndMovesAsync());

        // The lease is not given back yet, so only the server can refuse.
        await Admin.DeleteAsync(await ZnodeOfAsync("a"));

        await Assert.ThrowsAsync<LockLostException>(() => EnqueueAsync(Client, lease.Fenced));
        await Assert.ThrowsAsync<LockLostException>(async () => await lease.Fenced.PutAsync(Cursor, "late"));
        Assert.Equal((1, 1), await ItemsAndMovesAsync());
        Assert.True(lease.IsLost);
    }

    [Fact]
    public async Task A_refused_cursor_adds_no_item_and_names_its_own_operation()
    {
        var (lease, _) = await OwnTwoAsync();

        var error = await Assert.ThrowsAsync<TransactionFailedException>(() => EnqueueAsync(Client, lease.Fenced, 7));

        Assert.Equal((0, ErrorCode.BadVersion), (error.FailedIndex, error.Error));
        Assert.Equal((0, 0), await ItemsAndMovesAsync());
    }

    [Fact]
    public async Task A_lock_is_a_fence_too_and_its_container_keeps_data()
    {
        await Admin.CreateAsync(Cursor);
        await Admin.CommitAsync(new Transaction().Create("/lock", default, CreateMode.Container).Set("/lock", ""));
        var held = await new DistributedLock(Client, "/lock").AcquireAsync();
        var onLock = new EnqueueOptions { Fence = held.Fenced, With = new Transaction().Set("/lock", "x"u8.ToArray()) };

        await EnqueueAsync(Client, held.Fenced);
        await new WorkQueue(Client, "/other").EnqueueAsync(default, onLock);
        Assert.NotNull(await Client.ExistsAsync("/lock/keep"));
        await held.DisposeAsync();

        await Assert.ThrowsAsync<LockLostException>(() => EnqueueAsync(Client, held.Fenced));
        Assert.Equal((1, 1), await ItemsAndMovesAsync());
    }

    [Fact]
    public async Task A_fence_of_another_client_or_root_is_refused()
    {
        var (lease, _) = await OwnTwoAsync();
        await using var twin = new ZooKeeperClient(Client.Options);

        foreach (var client in new[] { twin, Client.WithRoot("/app") })
        {
            var error = await Assert.ThrowsAsync<ArgumentException>(() => EnqueueAsync(client, lease.Fenced));
            Assert.Contains("belongs to another client", error.Message, StringComparison.Ordinal);
        }

        Assert.Equal((0, 0), await ItemsAndMovesAsync());
        Assert.False(lease.IsLost);
    }

    private static async Task EnqueueAsync(ZooKeeperClient client, FencedClient fence, int version = -1) =>
        await new WorkQueue(client, "/mail").EnqueueAsync(
            "mail"u8.ToArray(),
            new EnqueueOptions { Fence = fence, With = new Transaction().Set(Cursor, "next"u8.ToArray(), version) });

    // The work on the first partition is slow to end.
    private async Task<(PartitionLease First, PartitionLease Second)> OwnTwoAsync()
    {
        await Admin.CreateAsync(Cursor);
        var leases = Start("a", 2, EndsAfter(partition => partition == 0 ? 5 : 0), Client).Leases;
        return (leases[0], leases[1]);
    }

    private async Task<(int Items, int Moves)> ItemsAndMovesAsync() =>
        (await new WorkQueue(Admin, "/mail").CountAsync(), (await Admin.GetAsync(Cursor)).Stat.Version);
}
