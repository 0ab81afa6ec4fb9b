using Quoll.Interop.Config;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>Kills or suspends servers while clients move between them.</summary>
[Trait("server", "Quoll")]
public sealed class KillTests
{
    private const int Clients = 5;
    private const int Writes = 300;

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(5, true)]
    public async Task A_server_that_is_killed_under_load_rejoins(int voters, bool isLeader)
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(voters));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var victim = await VictimAsync(ensemble, isLeader);
            victim.Kill();
            await load.UntilAcknowledgedAsync(Writes);
            victim.Begin();
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task All_servers_are_killed_at_once_and_nothing_acknowledged_is_lost()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            foreach (var server in ensemble.Servers)
                server.Kill();
            foreach (var server in ensemble.Servers)
                server.Begin();
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_follower_that_was_suspended_for_too_long_rejoins()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Quick(3));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var follower = await VictimAsync(ensemble, isLeader: false);
            var leader = await ensemble.LeaderAsync();
            follower.Suspend();
            await leader.UntilSaidAsync(
                $"server {ensemble.NumberOf(follower)} was disconnected: timed out waiting for a packet from it");
            await load.UntilAcknowledgedAsync(Writes);
            follower.Resume();
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_leader_that_was_suspended_while_another_was_elected_acknowledges_nothing()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3, "keepConnections=false"));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var old = await ensemble.LeaderAsync();
            var others = ensemble.Servers.Where(server => server != old).ToList();
            using var before = await RawSession.OpenAsync(old.EndPoint);
            Assert.Equal(ErrorCode.Ok, (await before.CreateAsync("/before", "0")).Error);
            old.Suspend();

            // These wait in its socket when it continues: a create, a write that requires an outdated version, and an unconditional write.
            Task<Reply>[] stale =
                [before.CreateAsync("/stale", ""), before.SetAsync("/before", "stale", 0), before.SetAsync("/before", "stale", -1)];
            await ensemble.AgreeAsync(others);
            using (var session = await RawSession.OpenAsync(others[0].EndPoint))
                Assert.Equal(ErrorCode.Ok, (await session.SetAsync("/before", "newer", 0)).Error);
            await load.UntilAcknowledgedAsync(Writes);
            old.Resume();

            foreach (var write in stale)
                await Assert.ThrowsAsync<IOException>(() => write);
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            using var after = await RawSession.OpenAsync(old.EndPoint);
            Assert.Equal(ErrorCode.Ok, (await after.SyncAsync()).Error);
            Assert.Equal(("newer", 1), await after.GetAsync("/before") is { } state ? (state.Data, state.Version) : default);
            Assert.Null(await after.GetAsync("/stale"));
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_suspended_leader_that_keeps_its_connections_answers_only_through_its_successor()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3, "maxSessionTimeout=600000"));
        var old = await ensemble.LeaderAsync();
        var others = ensemble.Servers.Where(server => server != old).ToList();
        using var before = await RawSession.OpenAsync(old.Port, 600_000);
        using var mortal = await RawSession.OpenAsync(old.Port, 5_000);
        Assert.Equal(ErrorCode.Ok, (await mortal.CreateAsync("/mortal", "", flags: 1)).Error);
        Assert.Equal(ErrorCode.Ok, (await before.CreateAsync("/a", "0")).Error);
        old.Suspend();
        var stale = before.SetAsync("/a", "stale", 0);
        await ensemble.AgreeAsync(others);
        using var session = await RawSession.OpenAsync(others[0].EndPoint);
        Assert.Equal(ErrorCode.Ok, (await session.SetAsync("/a", "newer", 0)).Error);

        // No session expires within the old leader's lease. After it, that server holds requests and logs nothing.
        await Deadline.UntilAsync(
            Observations.WaitTimeout, "the session expires", async () => await session.GetAsync("/mortal") is null);
        old.Resume();

        await ensemble.ExplainAsync(async () => Assert.Equal(ErrorCode.BadVersion, (await stale).Error));
        await ensemble.AgreeAsync();
        using var after = await RawSession.OpenAsync(old.EndPoint);
        Assert.Equal("newer", (await after.GetAsync("/a"))?.Data);
    }

    private static async Task<ServerProcess> VictimAsync(EnsembleRun ensemble, bool isLeader)
    {
        var leader = await ensemble.LeaderAsync();
        return isLeader ? leader : ensemble.Servers.First(server => server != leader);
    }
}
