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

    [Theory]
    [EachServer]
    public async Task Only_Quoll_deletes_a_signed_path_and_keeps_every_write_to_a_locks_path(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var signing = new Transaction().Create("/signed").Set("/signed", "").Set("/signed", "").Set("/signed", "");
        await client.CommitAsync(signing.Create("/signed/child").Delete("/signed/child"));

        // A further child, which ends with its session, keeps each path until all writes are made.
        string[] paths = ["/between", "/emptied", "/acl", "/note-and-acl"];
        await using (var other = await ZooKeeperClient.ConnectAsync(server.Address))
        {
            foreach (var path in paths)
            {
                await using var first = await LockAsync(client, path);
                await other.CreateAsync($"{path}/other", default, CreateMode.Ephemeral);
            }

            await client.SetAsync("/between", "data");
            await using (var held = await LockAsync(client, "/between"))
                await held.Fenced.SetAsync("/between", "kept"u8.ToArray());
            await client.SetAsync("/emptied", "");
            await client.SetAclAsync("/acl", AclEntry.Open);
            await using (await LockAsync(client, "/note-and-acl"))
            {
                await client.SetAclAsync("/note-and-acl", AclEntry.Open);
                await WriteAndClearAsync(client, "/note-and-acl");
                await other.DeleteAsync("/note-and-acl/other");
            }
        }

        await UntilContainersAreDeletedAsync(client);
        var left = (await client.GetChildrenAsync("/")).Names.Except(["zookeeper"]).Select(name => $"/{name}");
        Assert.Equal(kind == ServerKind.Quoll ? paths.Order() : ["/signed"], left.Order());
    }

    [Theory]
    [EachServer]
    public async Task An_older_clients_container_keeps_its_data(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        foreach (var path in (string[])["/plain", "/fenced"])
            await client.CommitAsync(new Transaction().Create(path, default, CreateMode.Container).Set(path, ""));

        await using (await LockAsync(client, "/plain"))
            await client.SetAsync("/plain", "kept");
        await using (var killed = await ZooKeeperClient.ConnectAsync(server.Address))
        {
            var write = await (await LockAsync(killed, "/fenced")).Fenced.SetAsync("/fenced", "kept"u8.ToArray());
            Assert.True((await killed.GetAsync("/fenced/keep")).Stat.Czxid < write.Mzxid);
        }

        await UntilContainersAreDeletedAsync(client);
        Assert.Equal(
            ("kept", "kept"), ((await client.GetAsync("/plain")).Text, (await client.GetAsync("/fenced")).Text));
    }

    [Fact]
    public async Task Under_Quolls_leader_a_programs_own_path_gets_no_child_and_is_not_deleted()
    {
        await using var server = await StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CommitAsync(new Transaction().Create("/together").Set("/together", ""));
        await client.CommitAsync(new Transaction().Create("/both").Set("/both", ""));
        await using (var held = await LockAsync(client, "/both"))
            await held.Fenced.SetAsync("/both", "data"u8.ToArray());
        string[] paths = ["/fenced", "/plain"];
        foreach (var path in paths.SelectMany(path => Enumerable.Repeat(path, 4)))
            await client.PutAsync(path, "");

        await using (await LockAsync(client, "/together"))
        await using (await LockAsync(client, "/plain"))
        await using (var held = await LockAsync(client, "/fenced"))
        {
            await WriteAndClearAsync(client, "/together");
            await client.SetAsync("/plain", "data");
            await held.Fenced.SetAsync("/fenced", "data"u8.ToArray());
        }

        foreach (var path in paths.Concat(["/together", "/both"]))
            Assert.Empty((await client.GetChildrenAsync(path)).Names);
    }

    [Theory]
    [EachServer]
    public async Task With_kazoos_names_the_path_stays(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var mutex = new DistributedLock(client, "/locks/shared", new LockOptions { NameStyle = NameStyle.Kazoo });

        await using (await mutex.AcquireAsync())
            await WriteAndClearAsync(client, "/locks/shared");
        await (await mutex.AcquireAsync()).DisposeAsync();

        await UntilContainersAreDeletedAsync(client);
        Assert.NotNull(await client.ExistsAsync("/locks/shared"));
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
