using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.Faults;
using static Quoll.Interop.Recipes.PartitionOwners;

namespace Quoll.Interop.Recipes;

/// <summary>Partitions of work, and their assignment to members.</summary>
public sealed class PartitionTests(RecipeServers servers)
{
    [Theory]
    [EachServer]
    public async Task Partitions_are_assigned_evenly_and_move_only_if_they_must_when_members_join_or_leave(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var one = await servers.ConnectAsync(kind, root);
        await using var two = await servers.ConnectAsync(kind, root);
        var three = await servers.ConnectAsync(kind, root);
        var group = new PartitionGroup(one, "/work", 12);
        var workers = new Workers();
        await using var first = await group.JoinAsync("a");
        _ = workers.WorkAsync(first);
        await SharedAsync(one, group, 12);
        await UntilAsync("12 were taken in all", () => workers.Taken == 12);

        var second = await new PartitionGroup(two, "/work", 12).JoinAsync("b");
        _ = workers.WorkAsync(second);
        await SharedAsync(one, group, 6, 6);
        await UntilAsync("18 were taken in all", () => workers.Taken == 18);
        var third = await new PartitionGroup(three, "/work", 12).JoinAsync("c");
        _ = workers.WorkAsync(third);
        await SharedAsync(one, group, 4, 4, 4);
        await UntilAsync("22 were taken in all", () => workers.Taken == 22);

        // One leaves, one dies.
        await second.DisposeAsync();
        await SharedAsync(one, group, 6, 6);
        await UntilAsync("26 were taken in all", () => workers.Taken == 26);
        await three.DisposeAsync();
        await SharedAsync(one, group, 12);
        await UntilAsync("all are worked on", () => workers.Count == 12);
        await UntilAsync("32 were taken in all", () => workers.Taken == 32);
        Assert.Empty(workers.Wrongs);
    }

    [Theory]
    [EachServer]
    public async Task A_partition_gets_its_next_owner_only_after_it_is_released(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var one = await servers.ConnectAsync(kind, root);
        await using var two = await servers.ConnectAsync(kind, root);
        await using var first = await new PartitionGroup(one, "/work", 2).JoinAsync("a");
        await using var ofFirst = first.TakeAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator();
        PartitionLease[] leases = [await ofFirst.NextAsync(), await ofFirst.NextAsync()];
        Assert.Equal([0, 1], leases.Select(lease => lease.Partition));

        await using var second = await new PartitionGroup(two, "/work", 2).JoinAsync("b");
        await using var ofSecond = second.TakeAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator();
        var next = ofSecond.MoveNextAsync().AsTask();
        await UntilAsync("one is revoked", () => leases.Count(lease => lease.Revoked.IsCancellationRequested) == 1);
        var revoked = Assert.Single(leases, lease => lease.Revoked.IsCancellationRequested);
        Assert.False(revoked.Lost.IsCancellationRequested);
        await two.SyncAsync();
        Assert.False(next.IsCompleted);

        await revoked.DisposeAsync();

        Assert.True(await next.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken));
        Assert.Equal(revoked.Partition, ofSecond.Current.Partition);
        Assert.True(ofSecond.Current.FencingToken > revoked.FencingToken);
        Assert.False(ofSecond.Current.IsLost);
    }

    [Theory]
    [EachServer]
    public async Task A_member_that_loses_its_session_or_its_znode_loses_its_partitions_and_joins_again(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var one = await servers.ConnectAsync(kind, root);
        await using var two = await servers.ConnectAsync(kind, root);
        var group = new PartitionGroup(two, "/work", 6);
        var workers = new Workers();
        await using var first = await new PartitionGroup(one, "/work", 6).JoinAsync("a");
        await using var second = await group.JoinAsync("b");
        _ = workers.WorkAsync(second);
        await using var ofFirst = first.TakeAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator();
        var lease = await ofFirst.NextAsync();
        var before = one.Session!.Id;

        await workers.EndSessionAsync(one);
        await UntilAsync("the partition is lost", () => lease.Lost.IsCancellationRequested && lease.Revoked.IsCancellationRequested);
        Assert.True(lease.IsLost);
        await lease.DisposeAsync();
        var again = await ofFirst.NextAsync();
        Assert.True(again.FencingToken > lease.FencingToken);
        await two.SyncAsync();
        Assert.DoesNotContain(await group.GetOwnersAsync(), owner => owner.SessionId == before);

        var member = (await one.GetChildrenAsync("/work/members")).Names.Single(name => name.EndsWith("-a", StringComparison.Ordinal));
        await two.DeleteAsync($"/work/members/{member}");
        await UntilAsync("the partition is lost again", () => again.Lost.IsCancellationRequested);
        await again.DisposeAsync();
        await SharedAsync(two, group, 3, 3);
        Assert.Empty(workers.Wrongs);
    }

    [Theory]
    [EachServer]
    public async Task Lost_replies_give_none_of_a_thousand_partitions_two_owners(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        var addresses = await servers.AddressesAsync(kind) + root;
        await using var watching = await servers.ConnectAsync(kind, root);
        var group = new PartitionGroup(watching, "/work", 1000);
        var workers = new Workers();
        OpCode[] kinds = [OpCode.Multi, OpCode.SetData, OpCode.Create2, OpCode.GetData, OpCode.Sync];
        var clients = new List<(ZooKeeperClient Client, FaultyWire Wire, PartitionMember Member)>();
        for (var i = 0; i < 5; i++)
        {
            var wire = new FaultyWire();
            var client = await ZooKeeperClient.ConnectAsync(wire.For(addresses));
            wire.LoseNextAnswerTo(kinds[i]);
            var member = await new PartitionGroup(client, "/work", 1000).JoinAsync($"worker {i}");
            _ = workers.WorkAsync(member);
            clients.ForEach(other => other.Wire.LoseNextAnswerTo(kinds[(i + 1) % kinds.Length]));
            clients.Add((client, wire, member));
        }

        await SharedAsync(watching, group, 200, 200, 200, 200, 200);
        await workers.EndSessionAsync(clients[0].Client);
        await clients[1].Client.DisposeAsync();
        await clients[2].Member.DisposeAsync();
        await SharedAsync(watching, group, 334, 333, 333);
        await UntilAsync("all are worked on", () => workers.Count == 1000);
        foreach (var (client, _, member) in clients)
        {
            await member.DisposeAsync();
            await client.DisposeAsync();
        }

        Assert.Empty(workers.Wrongs);
        Assert.Equal(0, workers.Count);
    }

    [Theory]
    [EachServer]
    public async Task All_members_must_use_the_same_number_of_partitions(ServerKind kind)
    {
        await using var client = await servers.ConnectAsync(kind, await servers.CreateRootAsync(kind));
        var first = await new PartitionGroup(client, "/work", 10).JoinAsync("a");
        var other = new PartitionGroup(client, "/work", 20);
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await other.JoinAsync("b"));
        await first.DisposeAsync();
        await using var second = await other.JoinAsync("b");
        await SharedAsync(client, other, 20);
        Assert.Throws<ArgumentOutOfRangeException>(() => new PartitionGroup(client, "/work", 0));
        Assert.Equal(other.PartitionOf("account 7"), new PartitionGroup(client, "/other", 20).PartitionOf("account 7"));
    }
}
