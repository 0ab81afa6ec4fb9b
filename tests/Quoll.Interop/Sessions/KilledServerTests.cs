using Quoll.Client;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.Faults;

namespace Quoll.Interop.Sessions;

/// <summary>A client's server is killed while requests are in flight: before it has read them, and after it has executed them.</summary>
public sealed class KilledServerTests
{
    private const int Answered = 50;
    private const int UnderWay = 20;
    private const int Locks = 12;

    [Theory]
    [EachServer]
    public async Task Requests_in_flight_at_a_killed_server_have_an_unknown_outcome_and_are_executed_once_at_most(ServerKind kind)
    {
        await using var servers = await MortalServers.StartAsync(kind);
        var wire = new FaultyWire();
        await using var client = await ZooKeeperClient.ConnectAsync(wire.For(servers.Addresses));
        await client.CreateAsync("/made");
        for (var number = 0; number < Answered; number++)
            await CreateAsync(client, number);

        var server = servers.Suspend(client);
        var sent = wire.Sent[OpCode.Create2];
        var lost = Enumerable.Range(Answered, UnderWay).Select(number => CreateAsync(client, number)).ToArray();
        await UntilAsync("all are in flight", () => wire.Sent[OpCode.Create2] == sent + UnderWay);
        server.Kill();

        foreach (var create in lost)
            Assert.Equal(RequestOutcome.Unknown, (await Assert.ThrowsAsync<ConnectionLossException>(() => create)).Outcome);
        await servers.RestartAsync(server);
        await client.SyncAsync();
        var made = new List<string>();
        foreach (var name in (await client.GetChildrenAsync("/made")).Names)
            made.Add(Text((await client.GetAsync($"/made/{name}")).Data));
        Assert.Equal(made.Distinct(), made);
        Assert.Empty(Enumerable.Range(0, Answered).Select(number => $"{number}").Except(made));
    }

    [Theory]
    [EachServer]
    public async Task After_a_server_is_killed_contenders_find_their_places_in_queues_without_duplicates_or_leftovers(ServerKind kind)
    {
        await using var servers = await MortalServers.StartAsync(kind);
        await using var witness = await ZooKeeperClient.ConnectAsync(servers.Addresses);
        await witness.CreateAsync("/locks");
        for (var number = 0; number < Locks; number++)
            await witness.CreateAsync($"/locks/{number}");
        foreach (var isCarriedOut in (bool[])[false, true])
        {
            var wire = new FaultyWire();

            // Otherwise each create would wait for its parent's ACL, and not reach the suspended server.
            var options = wire.For(servers.Addresses) with { DefaultAcl = AclEntry.Open };
            var client = await ZooKeeperClient.ConnectAsync(options);
            var server = isCarriedOut
                ? await KillWhenCarriedOutAsync(servers, wire, client, witness)
                : await KillUnreadAsync(servers, wire, client);
            var places = _places;
            await servers.RestartAsync(server);
            var first = await await Task.WhenAny(places[0], places[^1]).WaitAsync(WaitTimeout);
            var second = places[0].IsCompleted ? places[^1] : places[0];
            var others = await Task.WhenAll(places[1..^1]).WaitAsync(WaitTimeout);
            Assert.Equal(places.Length, await CountAsync(witness, client.Session!.Id));
            Assert.All(others.Append(first), held => Assert.False(held.IsLost));
            Assert.False(second.IsCompleted);
            await first.DisposeAsync();
            await using var next = await second.WaitAsync(WaitTimeout);
            await client.DisposeAsync();
            Assert.Equal(0, await CountAsync(witness, client.Session?.Id));
        }
    }

    private Task<LockHandle>[] _places = [];

    // Requests each lock once, and the first one a second time. After a lost connection, either request for that one can come first.
    private void Queue(ZooKeeperClient client) => _places =
        [.. Enumerable.Range(0, Locks).Append(0).Select(number => new DistributedLock(client, $"/locks/{number}").AcquireAsync().AsTask())];

    private async Task<ServerProcess> KillUnreadAsync(MortalServers servers, FaultyWire wire, ZooKeeperClient client)
    {
        var server = servers.Suspend(client);
        Queue(client);
        await UntilAsync("all are in flight", () => wire.Sent.GetValueOrDefault(OpCode.Create2) == Locks + 1);
        server.Kill();
        return server;
    }

    private async Task<ServerProcess> KillWhenCarriedOutAsync(
        MortalServers servers, FaultyWire wire, ZooKeeperClient client, ZooKeeperClient witness)
    {
        using var isKilled = new ManualResetEventSlim();
        var server = servers.ServerOf(client);
        wire.Deliver = (kind, frame) =>
        {
            if (kind != OpCode.Create2)
                return frame;
            isKilled.Wait();
            return null;
        };
        Queue(client);
        await Deadline.UntilAsync(
            WaitTimeout, "all places are there", async () => await CountAsync(witness, client.Session!.Id) == Locks + 1);
        server.Kill();
        wire.Deliver = static (_, frame) => frame;
        isKilled.Set();
        return server;
    }

    private static async Task CreateAsync(ZooKeeperClient client, int number) =>
        await client.CreateAsync("/made/n-", Bytes($"{number}"), CreateMode.PersistentSequential);

    /// <summary>Returns the number of places in all queues, and checks that they belong to this session.</summary>
    private static async Task<int> CountAsync(ZooKeeperClient witness, long? session)
    {
        await witness.SyncAsync();
        var count = 0;
        for (var number = 0; number < Locks; number++)
        {
            foreach (var name in (await witness.GetChildrenAsync($"/locks/{number}")).Names)
            {
                if (await witness.ExistsAsync($"/locks/{number}/{name}") is not { } stat)
                    continue;
                Assert.Equal(session, stat.EphemeralOwner);
                count++;
            }
        }

        return count;
    }
}
