using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

/// <summary>Servers delete the znode of an unused recipe, and by default keep the znodes above it.</summary>
public sealed class AncestorTests
{
    private const string Often = "znode.container.checkIntervalMs=100";

    [Theory]
    [EachServer]
    public async Task Data_and_acls_above_a_recipe_outlive_it(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        AclEntry[] acl = [new(Permissions.All & ~Permissions.Write, "world", "anyone")];
        var uses = Uses(client);
        foreach (var (name, use) in uses)
        {
            await use($"/{name}/7/own");
            await client.SetAsync($"/{name}/7", name);
            await client.SetAclAsync($"/{name}", acl);
        }

        await UntilContainersAreDeletedAsync(client);

        foreach (var name in uses.Keys)
        {
            var parent = await client.GetAsync($"/{name}/7");
            Assert.Equal((name, 0), (parent.Text, parent.Stat.NumChildren));
            Assert.Equal(acl, (await client.GetAclAsync($"/{name}")).Entries);
        }
    }

    [Theory]
    [EachServer]
    public async Task No_recipe_leaves_ancestors_below_a_chosen_path(ServerKind kind)
    {
        await using var server = await StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = server.Address, ContainersBelow = ["/orders", "/jobs"] });
        await client.CreateAsync("/orders/7", "mine", new CreateOptions { CreatesParents = true });
        foreach (var (name, use) in Uses(client))
        {
            await use($"/jobs/{name}/7/own");
            await use($"/orders/7/{name}/own");
            await use($"/tenants/{name}/own");
        }

        await UntilContainersAreDeletedAsync(client);

        Assert.Empty((await client.GetChildrenAsync("/jobs")).Names);
        var order = await client.GetAsync("/orders/7");
        Assert.Equal(("mine", 0), (order.Text, order.Stat.NumChildren));
        Assert.Equal(Uses(client).Keys.Order(), (await client.GetChildrenAsync("/tenants")).Names.Order());
    }

    internal static async Task<ServerProcess> StartAsync(ServerKind kind) => kind == ServerKind.Quoll
        ? await ServerProcess.StartAsync(kind, Often)
        : await ServerProcess.StartAsync(kind, new Dictionary<string, string> { ["JAVA_TOOL_OPTIONS"] = $"-D{Often}" });

    private static Dictionary<string, Func<string, Task>> Uses(ZooKeeperClient client) => new()
    {
        ["lock"] = path => ReleaseAsync(new DistributedLock(client, path).AcquireAsync()),
        ["read"] = path => ReleaseAsync(new ReadWriteLock(client, path).AcquireReadAsync()),
        ["multi"] = path => ReleaseAsync(new MultiLock(client, [path]).AcquireAsync()),
        ["semaphore"] = path => ReleaseAsync(new DistributedSemaphore(client, path, 3).AcquireAsync()),
        ["election"] = path => ReleaseAsync(new LeaderElection(client, path).CampaignAsync()),
        ["group"] = path => ReleaseAsync(new GroupMembership(client, path).JoinAsync("me")),
        ["service"] = path =>
            ReleaseAsync(new ServiceRegistry(client, path[..^"/own".Length]).RegisterAsync(new() { Name = "own" })),
        ["registration"] = async path =>
        {
            await using var registration = new EphemeralRegistration(client, path);
            await registration.WhenRegisteredAsync();
        },
        ["barrier"] = async path =>
        {
            await new DistributedBarrier(client, path).SetAsync();
            await new DistributedBarrier(client, path).RemoveAsync();
        },
        ["double-barrier"] = async path =>
        {
            await using var ticket = await new DoubleBarrier(client, path, 1).EnterAsync();
            await ticket.LeaveAsync();
        },
        ["gathering"] = path => DeleteAfterAsync(
            client, path, ReleaseAsync(new GatheringQueue(client, path, 1).JoinAsync(default))),
        ["partitions"] = path => DeleteAfterAsync(
            client, path, ReleaseAsync(new PartitionGroup(client, path, 1).JoinAsync("me"))),
        ["counter"] = path => DeleteAfterAsync(client, path, new DistributedCounter(client, path).AddAsync(1).AsTask()),
        ["queue"] = path => DeleteAfterAsync(client, path, new WorkQueue(client, path).EnqueueAsync(default).AsTask()),
    };

    private static async Task ReleaseAsync<T>(ValueTask<T> acquiring)
        where T : IAsyncDisposable => await (await acquiring).DisposeAsync();

    // Recipes that store something keep their znodes until a user deletes them.
    private static async Task DeleteAfterAsync(ZooKeeperClient client, string path, Task use)
    {
        await use;
        await client.DeleteRecursiveAsync(path);
    }

    // A server deletes one level of containers at each check, and this chain is deeper than any recipe's.
    internal static async Task UntilContainersAreDeletedAsync(ZooKeeperClient client)
    {
        var path = "";
        for (var depth = 0; depth < 8; depth++)
            await client.CreateAsync(path += "/chain", default, CreateMode.Container);
        await client.DeleteAsync(path);
        await Deadline.UntilAsync(
            Faults.WaitTimeout, "the containers are deleted", async () => await client.ExistsAsync("/chain") is null);
    }
}
