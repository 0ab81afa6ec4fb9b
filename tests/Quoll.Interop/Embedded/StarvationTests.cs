using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Embedded;

/// <summary>
/// Applications that block their thread pool.
/// </summary>
[Trait("server", "Quoll")]
[Collection(nameof(Undisturbed))]
public sealed class StarvationTests
{
    // These applications create no client, whose own watch of the pool would help. On its own, the pool needs minutes
    // to start 500 threads, and a server accepts no connection until then.
    [Fact]
    public async Task With_500_blocked_threads_in_each_copy_there_is_no_election_and_new_clients_are_served()
    {
        await using var ensemble = await EnsembleRun.StartAsync(Application.ThreeWithDefaults);
        await Task.WhenAll(ensemble.Servers.Select(copy => copy.UntilReadyAsync()));
        var before = await EpochAsync(ensemble[1]);

        await Task.WhenAll(ensemble.Servers.Select(copy => copy.CallAsync("/block/500")));

        foreach (var copy in ensemble.Servers)
            Assert.True(before == await EpochAsync(copy), $"there was an election\n{ensemble.Output}");
    }

    private static async Task<long> EpochAsync(ServerProcess server)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        return (await client.SetAsync("/", "written")).Mzxid >> 32;
    }
}
