using Quoll.Client;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using static Quoll.Interop.Recipes.Faults;

namespace Quoll.Interop.Sessions;

/// <summary>More events than a client reads.</summary>
public sealed class WatchStormTests(RecipeServers servers)
{
    private const int Buffer = 100;
    private const int Znodes = 50;
    private const int Rounds = 200;

    [Theory]
    [EachServer]
    public async Task A_reader_that_misses_ten_thousand_events_is_told_to_resync_and_costs_no_more_than_its_buffer(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var writer = await servers.ConnectAsync(kind, root);
        await using var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = await servers.AddressesAsync(kind) + root,
            WatchBuffer = Buffer,
        });
        for (var znode = 0; znode < Znodes; znode++)
            await writer.CreateAsync($"/{znode}");
        await client.SyncAsync();
        await using var events = await client.WatchAsync("/", WatchMode.PersistentRecursive);

        for (var round = 0; round < Rounds; round++)
            await Task.WhenAll(Enumerable.Range(0, Znodes).Select(znode => writer.SetAsync($"/{znode}", Bytes($"{round}")).AsTask()));

        // A server sends its reply after the events of all earlier changes.
        await client.SyncAsync();
        Assert.Equal(Rounds, (await client.GetAsync("/0")).Stat.Version);
        await writer.CreateAsync("/last");
        await using var read = events.GetAsyncEnumerator(TestContext.Current.CancellationToken);
        var told = await read.UpToAsync(what => what.Path == "/last");
        Assert.Equal((WatchEventKind.Resync, ResyncReason.BufferOverflow), (told[0].Kind, told[0].Reason));
        Assert.InRange(told.Count, 2, Buffer + 1);
        Assert.All(told.Skip(1).SkipLast(1), what => Assert.Equal(WatchEventKind.DataChanged, what.Kind));
    }
}
