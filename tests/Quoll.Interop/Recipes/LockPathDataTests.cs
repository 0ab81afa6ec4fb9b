using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.AncestorTests;

namespace Quoll.Interop.Recipes;

/// <summary>Data on the path of a lock or an election that the recipe has created.</summary>
public sealed class LockPathDataTests
{
    [Theory]
    [EachServer]
    public async Task Data_that_is_stored_during_a_hold_stays(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        string[] paths = ["/lock", "/read", "/election", "/fenced", "/waiter", "/after-note"];
        await using (await LockAsync(client, "/after-note"))
            await WriteAndClearAsync(client, "/after-note");

        await using (await LockAsync(client, "/lock"))
        await using (await LockAsync(client, "/after-note"))
        await using (await new ReadWriteLock(client, "/read").AcquireReadAsync())
        await using (await new LeaderElection(client, "/election").CampaignAsync())
        {
            foreach (var path in paths.Except(["/fenced", "/waiter"]))
                await client.PutAsync(path, "kept");
        }

        // This holder is not the creator, and its session ends without a release.
        var killed = await ZooKeeperClient.ConnectAsync(server.Address);
        var first = await LockAsync(client, "/fenced");
        var second = LockAsync(killed, "/fenced").AsTask();
        await UntilContendersAsync(killed, "/fenced");
        await first.DisposeAsync();
        await (await second).Fenced.SetAsync("/fenced", "kept"u8.ToArray());
        var third = await LockAsync(killed, "/waiter");
        var waiter = LockAsync(client, "/waiter").AsTask();
        await UntilContendersAsync(client, "/waiter");
        await killed.SetAsync("/waiter", "kept");
        await killed.DisposeAsync();
        await (await waiter).DisposeAsync();
        GC.KeepAlive(third);

        await UntilContainersAreDeletedAsync(client);
        foreach (var path in paths)
            Assert.Equal((path, "kept"), (path, (await client.TryGetAsync(path))?.Text));
    }

    [Theory]
    [EachServer]
    public async Task A_path_without_data_is_deleted_and_a_programs_own_path_gets_no_child(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CreateAsync("/own");

        await using (await LockAsync(client, "/unused"))
        await using (await LockAsync(client, "/cleared"))
        await using (await LockAsync(client, "/own"))
        await using (var fenced = await LockAsync(client, "/fenced"))
        {
            await WriteAndClearAsync(client, "/cleared");
            await client.SetAsync("/own", "data");
            await fenced.Fenced.SetAsync("/fenced", "note"u8.ToArray());
            await fenced.Fenced.SetAsync("/fenced", default);
        }

        await UntilContainersAreDeletedAsync(client);
        Assert.Equal(["own", "zookeeper"], (await client.GetChildrenAsync("/")).Names.Order());
        Assert.Empty((await client.GetChildrenAsync("/own")).Names);
    }

    [Theory]
    [EachServer]
    public async Task A_contender_that_joins_after_a_note_was_cleared_keeps_its_data_and_deletes_no_path(
        ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var first = await LockAsync(client, "/busy");
        await WriteAndClearAsync(client, "/busy");
        var second = LockAsync(client, "/busy").AsTask();
        await UntilContendersAsync(client, "/busy");
        await first.DisposeAsync();
        await using (await second)
            await client.SetAsync("/busy", "kept");

        await client.CreateAsync("/own");
        await WriteAndClearAsync(client, "/own");
        await using (var own = await LockAsync(client, "/own"))
        {
            await own.Fenced.SetAsync("/own", "note"u8.ToArray());
            await own.Fenced.SetAsync("/own", default);
        }

        await UntilContainersAreDeletedAsync(client);
        Assert.Equal("kept", (await client.GetAsync("/busy")).Text);
        Assert.Empty((await client.GetChildrenAsync("/own")).Names);
    }

    [Theory]
    [EachServer]
    public async Task A_client_that_may_not_write_still_locks(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = server.Address,
            DefaultAcl = [new(Permissions.All & ~Permissions.Write, "world", "anyone")],
        });

        await (await LockAsync(client, "/lock")).DisposeAsync();

        await UntilContainersAreDeletedAsync(client);
        Assert.Null(await client.ExistsAsync("/lock"));
    }

    private static ValueTask<LockHandle> LockAsync(ZooKeeperClient client, string path) =>
        new DistributedLock(client, path).AcquireAsync();

    private static async Task WriteAndClearAsync(ZooKeeperClient client, string path)
    {
        await client.SetAsync(path, "note");
        await client.SetAsync(path, "");
    }

    // The waiter sends its list together with its create, so its own client sees both contenders only after that list.
    private static Task UntilContendersAsync(ZooKeeperClient ofWaiter, string path) => Deadline.UntilAsync(
        Faults.WaitTimeout, "one waits", async () => (await ofWaiter.GetChildrenAsync(path)).Names.Length == 2);
}
