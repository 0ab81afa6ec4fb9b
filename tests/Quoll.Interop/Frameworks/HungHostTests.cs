using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Frameworks;

/// <summary>A host whose thread pool is blocked keeps its session, and steps aside all the same.</summary>
[Trait("server", "Quoll")]
public sealed class HungHostTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Beside_a_blocked_pool_a_leader_yields_and_its_instance_is_marked_until_the_pool_works()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var (registry, election) = (new ServiceRegistry(client, "/services"), new LeaderElection(client, "/masters"));
        using var program = ClientProgram.Start(TestProgram.File, HungHostProgram.Verb, server.Address);
        await UntilAsync("master", instances => instances is [{ IsHealthy: true }]);
        await UntilAsync("orders", instances => instances is [{ IsHealthy: true }]);

        program.Send("block");

        await using var standby = await election.CampaignAsync().AsTask().WaitAsync(WaitTimeout);
        await program.ExpectAsync("ok lost");
        await UntilAsync("master", instances => instances is []);
        await UntilAsync("orders", instances => instances is [{ IsHealthy: false }]);

        program.Send("release");
        await UntilAsync("orders", instances => instances is [{ IsHealthy: true }]);
        await Deadline.UntilAsync(
            WaitTimeout, "the host stands again", async () => (await election.GetCandidatesAsync()).Count == 2);

        Task UntilAsync(string name, Func<IReadOnlyList<ServiceInstance>, bool> holds) => Deadline.UntilAsync(
            WaitTimeout, $"the instances of {name} change", async () => holds(await registry.ResolveAsync(name)));
    }
}
