using System.Diagnostics;
using System.Globalization;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.Faults;
using static Quoll.Interop.Recipes.PartitionOwners;

namespace Quoll.Interop.Recipes;

/// <summary>Recipes at sizes that keep the shared servers busy, so that other tests would have to wait.</summary>
[Collection(nameof(Undisturbed))]
public sealed class LargeRecipeTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", nameof(ServerKind.Quoll))]
    public async Task A_hundred_thousand_children_are_listed_and_cached_CURATOR_690()
    {
        const int Count = 100_000;
        var root = await servers.CreateRootAsync(ServerKind.Quoll);
        await using var client = await servers.ConnectAsync(ServerKind.Quoll, root);
        await client.CreateAsync("/a");
        await Parallel.ForAsync(0, Count / 1000, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (block, _) =>
        {
            var thousand = new Transaction();
            for (var i = block * 1000; i < (block + 1) * 1000; i++)
                thousand.Create("/a/" + i.ToString("d6", CultureInfo.InvariantCulture));
            await client.CommitAsync(thousand, CancellationToken.None);
        });

        var started = Stopwatch.GetTimestamp();
        await using var cache = new TreeCache(client, "/a");
        await cache.Ready.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);

        TestContext.Current.TestOutputHelper?.WriteLine($"{Count} were read in {Stopwatch.GetElapsedTime(started)}");
        Assert.Equal(Count + 1, cache.Snapshot.Count);
        await client.SetAsync("/a/099999", Bytes("last"));
        await UntilAsync("the last is changed", () => cache.Snapshot.Find("/a/099999")!.Data.Length > 0);
    }

    [Theory]
    [EachServer]
    public async Task The_cost_of_a_join_grows_with_the_members_and_not_with_the_partitions(ServerKind kind)
    {
        const int Partitions = 4096;
        const int Members = 20;
        var root = await servers.CreateRootAsync(kind);
        var addresses = await servers.AddressesAsync(kind) + root;
        await using var watching = await servers.ConnectAsync(kind, root);
        var group = new PartitionGroup(watching, "/work", Partitions);
        var workers = new Workers();
        var wire = new FaultyWire();
        var clients = new List<ZooKeeperClient>();
        for (var i = 0; i <= Members; i++)
        {
            if (i == Members)
            {
                await SharedAsync(watching, group, Shares(Partitions, Members));
                wire.Sent.Clear();
            }

            clients.Add(await ZooKeeperClient.ConnectAsync(wire.For(addresses)));
            _ = workers.WorkAsync(await new PartitionGroup(clients[i], "/work", Partitions).JoinAsync($"worker {i}"));
        }

        await SharedAsync(watching, group, Shares(Partitions, Members + 1));
        var requests = wire.Sent.Where(sent => sent.Key != OpCode.Ping).Sum(sent => sent.Value);
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", wire.Sent));
        Assert.InRange(requests, Members, 15 * Members);
        foreach (var client in clients)
            await client.DisposeAsync();
        Assert.Empty(workers.Wrongs);
    }

    private static int[] Shares(int partitions, int members) =>
        [.. Enumerable.Range(0, members).Select(i => (partitions / members) + (i < partitions % members ? 1 : 0))];
}
