using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Clients;

/// <summary>The Python client and its recipes.</summary>
public sealed class KazooTests
{
    [Theory, EachServer]
    public async Task Kazoo_creates_reads_watches_guards_and_commits(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var client = ClientProgram.Python("kazoo_basics.py", server.Address);

        await client.FinishWithStepsAsync("kinds", "stats", "errors", "watches", "acls", "transactions", "close");
    }

    [Theory, EachServer]
    public async Task Kazoo_recipes_coordinate_three_clients(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var client = ClientProgram.Python("kazoo_recipes.py", server.Address);

        await client.FinishWithStepsAsync("lock", "election", "barrier", "double-barrier", "counter", "queue", "party");
    }

    [Theory, EachServer]
    public async Task A_kazoo_session_with_its_ephemerals_and_watches_outlives_a_restart(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var client = ClientProgram.Python("kazoo_restart.py", server.Address);

        await client.ExpectAsync("ready-for-restart");
        await server.RestartUnderAsync(client);

        await client.FinishWithStepsAsync("before", "session", "watches", "close");
    }

    [Theory, EachServer]
    public async Task Another_kazoo_client_sees_the_ephemerals_of_a_dead_session_go(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var client = ClientProgram.Python("kazoo_expiry.py", server.Address);

        await client.FinishWithStepsAsync("killed", "slept", "alive");
    }

    [Fact]
    public async Task Kazoo_keeps_its_session_its_lock_and_its_watch_when_the_leader_is_killed()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll));
        await ensemble.ExplainAsync(async () =>
        {
            await using (var before = await ZooKeeperClient.ConnectAsync(ensemble.Addresses))
                await before.CreateAsync("/bell", "before");
            using var kazoo = ClientProgram.Python("kazoo_through_all.py", ensemble.Addresses);
            await kazoo.ExpectAsync("heard before");

            (await ensemble.LeaderAsync()).Kill();
            await ensemble.AgreeAsync();

            await using var after = await ZooKeeperClient.ConnectAsync((await ensemble.LeaderAsync()).Address);
            await after.SetAsync("/bell", "after");
            await kazoo.ExpectAsync("heard after");
            await kazoo.FinishAsync();
        });
    }
}
