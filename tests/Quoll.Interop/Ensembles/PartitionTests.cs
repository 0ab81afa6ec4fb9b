using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>Partitions of the network in one or both directions, while clients still reach all servers.</summary>
[Trait("server", "Quoll")]
public sealed class PartitionTests
{
    private const int Clients = 5;
    private const int Writes = 300;

    [Fact]
    public Task A_leader_that_is_cut_off_stops_serving_and_another_leads() => UnderLoadAsync(3, async (lan, ensemble, load) =>
    {
        var old = await ensemble.LeaderAsync();

        // Without a lease, the server closes this connection after a quarter of the session timeout.
        using var session = await RawSession.OpenAsync(old.EndPoint, timeoutMs: 8000);
        lan.Split(ensemble.NumberOf(old));
        var unheard = session.CreateAsync("/unheard", "");
        await ensemble.UntilNotServingAsync(old);
        await Assert.ThrowsAsync<IOException>(() => unheard);
        await ensemble.AgreeAsync([.. ensemble.Servers.Where(server => server != old)]);
        await load.UntilAcknowledgedAsync(Writes);
        lan.Heal(ensemble.NumberOf(old));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task In_a_split_of_five_servers_only_the_three_continue(bool leaderIsOfTwo) => UnderLoadAsync(5, async (lan, ensemble, load) =>
    {
        var leader = await ensemble.LeaderAsync();
        var followers = ensemble.Servers.Where(server => server != leader);
        List<ServerProcess> two = leaderIsOfTwo ? [leader, followers.First()] : [.. followers.Take(2)];
        int[] numbers = [.. two.Select(ensemble.NumberOf)];
        lan.Split(numbers);
        foreach (var server in two)
            await ensemble.UntilNotServingAsync(server);
        await ensemble.AgreeAsync([.. ensemble.Servers.Except(two)]);
        await load.UntilAcknowledgedAsync(Writes);
        lan.Heal(numbers);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_follower_with_a_one_way_link_costs_no_write(bool hears) => UnderLoadAsync(3, async (lan, ensemble, load) =>
    {
        var leader = await ensemble.LeaderAsync();
        var follower = ensemble.Servers.First(server => server != leader);
        var (from, to) = (ensemble.NumberOf(hears ? follower : leader), ensemble.NumberOf(hears ? leader : follower));
        lan.CutWay(from, to);
        await ensemble.UntilNotServingAsync(follower);
        await load.UntilAcknowledgedAsync(Writes);
        lan.HealWay(from, to);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_leader_with_one_way_links_is_replaced(bool hears) => UnderLoadAsync(3, async (lan, ensemble, load) =>
    {
        var leader = await ensemble.LeaderAsync();
        var others = ensemble.Servers.Where(server => server != leader).ToList();
        Each(lan.CutWay);
        await ensemble.UntilNotServingAsync(leader);
        await ensemble.AgreeAsync(others);
        await load.UntilAcknowledgedAsync(Writes);
        Each(lan.HealWay);

        void Each(Action<int, int> act)
        {
            foreach (var other in others)
                act(ensemble.NumberOf(hears ? leader : other), ensemble.NumberOf(hears ? other : leader));
        }
    });

    [Fact]
    public Task The_leaders_cable_is_pulled_and_put_back() => UnderLoadAsync(3, async (lan, ensemble, load) =>
    {
        var old = await ensemble.LeaderAsync();
        lan.Unplug(ensemble.NumberOf(old));
        await ensemble.AgreeAsync([.. ensemble.Servers.Where(server => server != old)]);
        await load.UntilAcknowledgedAsync(Writes);
        lan.Plug(ensemble.NumberOf(old));
    });

    /// <summary>Injects a fault under load. When the network is repaired, all servers agree and continue.</summary>
    private static async Task UnderLoadAsync(int servers, Func<Lan, EnsembleRun, RoamingLoad, Task> fault)
    {
        using var lan = Lan.Create(servers);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Quick(servers) with { Lan = lan });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            await fault(lan, ensemble, load);
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }
}
