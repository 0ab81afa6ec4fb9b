using Quoll.Client;
using Quoll.Interop.Disk;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.Faults;

namespace Quoll.Interop.Ensembles;

/// <summary>
/// Three servers with the timeouts that users get. The long timeouts of other tests would hide a pause of a server.
/// Here, an election that the test has not caused is a failure, and so is the end of a client's session.
/// </summary>
[Trait("server", "Quoll")]
[Collection(nameof(Undisturbed))]
public sealed class ShippedDefaultsTests
{
    // Server 3 leads first. The settings restore the defaults of the two keys that EnsembleRun lowers.
    private static readonly EnsemblePlan Plan =
        EnsemblePlan.Of(3, "snapCount=100000", "preAllocSize=65536") with { Timing = Timeouts.Shipped, Leader = 3 };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_leader_that_dies_or_freezes_costs_one_election(bool freezes) => RunAsync(Plan, 1, async ensemble =>
    {
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble[1].Address);
        using var writer = ClientLoad.Counting(client);
        await writer.AssertGoesOnAsync();

        var leader = ensemble[3];
        (freezes ? (Action)leader.Suspend : leader.Kill)();
        await writer.AssertGoesOnAsync();
        (freezes ? (Action)leader.Resume : leader.Begin)();

        await leader.UntilAnswersAsync();
        await ensemble.AgreeAsync();
        await writer.AssertGoesOnAsync();
        await writer.FinishAsync();
    });

    [Fact]
    public Task A_rolling_restart_costs_one_handover_and_no_request() => RunAsync(Plan, 1, async ensemble =>
    {
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Addresses);
        using var writer = ClientLoad.Pipelining(client);
        foreach (var server in ensemble.Servers)
        {
            await writer.AssertGoesOnAsync();
            Assert.Equal(0, await server.StopAsync());
            await writer.AssertGoesOnAsync();
            await server.StartAsync();
            await ensemble.AgreeAsync();
        }

        await writer.AssertGoesOnAsync();
    });

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 1)]
    public async Task A_full_disk_costs_an_election_only_on_the_leader(int number, int elections)
    {
        using var disk = Mount.Of("tmpfs", 16);
        var plan = Plan with
        {
            Settings = ["snapCount=100000", "preAllocSize=64"],
            OwnSettings = id => id == number ? [$"dataLogDir={disk.Path}"] : [],
        };
        await RunAsync(plan, elections, async ensemble =>
        {
            await using var client = await ZooKeeperClient.ConnectAsync(ensemble[2].Address);
            disk.Fill();
            await UntilWrittenAsync(client, new byte[100_000]);
            await ensemble[number].UntilSaidAsync("the transaction log disk is full");
            await Deadline.UntilAsync(
                WaitTimeout, "it does not lead", async () => await ensemble[number].ModeAsync() != "leader");
            await UntilWrittenAsync(client, [1]);

            disk.GiveRoom();
            await ensemble[number].UntilSaidAsync("has space again");
        });
    }

    [Fact]
    public Task Thousands_of_clients_that_disconnect_at_once_cost_no_election() => RunAsync(Plan, 0, async ensemble =>
    {
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble[1].Address);
        using var writer = ClientLoad.Pipelining(client);
        var (leader, crowd) = (ensemble[3], new List<RawSession>());
        var sockets = leader.OpenSockets();
        foreach (var some in Enumerable.Range(0, 2000).Chunk(100))
            crowd.AddRange(await Task.WhenAll(some.Select(number => JoinAsync(leader, number))));

        // One half closes its sessions, and the other half only its sockets.
        var closed = Task.WhenAll(crowd[..1000].Select(session => session.CloseAsync()));
        crowd[1000..].ForEach(session => session.Dispose());
        Assert.All(await closed, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
        crowd[..1000].ForEach(session => session.Dispose());

        await leader.UntilAsync("their sockets are closed", () => leader.OpenSockets() <= sockets);
        await writer.AssertGoesOnAsync();
    });

    // A new client has an ephemeral znode and 100 watches.
    private static async Task<RawSession> JoinAsync(ServerProcess server, int number)
    {
        var session = await RawSession.OpenAsync(server.EndPoint);
        Assert.Equal(ErrorCode.Ok, (await session.CreateAsync($"/member-{number}", "", flags: 1)).Error);
        string[] paths = [.. Enumerable.Range(0, 100).Select(each => $"/awaited-{number}-{each}")];
        Assert.Equal(ErrorCode.Ok, (await session.AskAsync(Ask.SetWatches(0, [], paths, []))).Error);
        return session;
    }

    // A leader refuses writes between the moment when its disk is full and its resignation.
    private static Task UntilWrittenAsync(ZooKeeperClient client, byte[] data) =>
        Deadline.UntilAsync(WaitTimeout, "a write succeeds", async () =>
        {
            try
            {
                await client.SetAsync("/", data);
                return true;
            }
            catch (ZooKeeperException e) when (e.Error is ErrorCode.SystemError or ErrorCode.ConnectionLoss)
            {
                return false;
            }
        });

    // The shell and kazoo use this timeout by default.
    private static ZooKeeperClient At(ServerProcess server) => new(
        new ZooKeeperClientOptions { ConnectionString = server.Address, SessionTimeout = TimeSpan.FromSeconds(10) });

    // Each election and each handover begins a new epoch.
    private static async Task<long> EpochAsync(ServerProcess server)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        return (await client.SetAsync("/", "written")).Mzxid >> 32;
    }

    /// <summary>Runs a fault while a client of each server holds a lock. Afterwards, all servers take writes.</summary>
    private static async Task RunAsync(EnsemblePlan plan, int elections, Func<EnsembleRun, Task> fault)
    {
        await using var ensemble = await EnsembleRun.StartAsync(plan);
        await ensemble.ExplainAsync(async () =>
        {
            await using ZooKeeperClient one = At(ensemble[1]), two = At(ensemble[2]), three = At(ensemble[3]);
            ZooKeeperClient[] clients = [one, two, three];
            var locks = await Task.WhenAll(
                clients.Select((client, i) => new DistributedLock(client, $"/lock-{i}").AcquireAsync().AsTask()));
            var before = await EpochAsync(ensemble[3]);

            await fault(ensemble);

            await ensemble.AgreeAsync();
            foreach (var (client, held) in clients.Zip(locks))
            {
                await client.SyncAsync();
                Assert.Same(held.Session, client.Session);
                Assert.False(held.IsLost, "a lock was lost");
            }

            foreach (var server in ensemble.Servers)
                Assert.Equal(before + elections, await EpochAsync(server));
        });
    }
}
