using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>Slow links, slow disks, and servers that were away for long.</summary>
[Trait("server", "Quoll")]
public sealed class SlowTests
{
    private const int Clients = 5;
    private const int Writes = 200;
    private const int Large = 500_000;

    [Fact]
    public async Task Servers_that_are_far_apart_serve_and_change_their_leader()
    {
        await using var relays = new RelaySet { Delay = TimeSpan.FromMilliseconds(40) };
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3) with { Relays = relays });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var leader = await ensemble.LeaderAsync();
            leader.Kill();
            await load.UntilAcknowledgedAsync(Writes);
            leader.Begin();
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_slow_link_delays_the_synchronisation_of_one_server_but_not_the_others()
    {
        await using var relays = new RelaySet();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3) with { Relays = relays });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            var leader = await ensemble.LeaderAsync();
            var away = ensemble.Servers.First(server => server != leader);
            away.Kill();
            using (var session = await RawSession.OpenAsync(leader.EndPoint))
            {
                for (var number = 0; number < 6; number++)
                    Assert.Equal(
                        ErrorCode.Ok, (await session.CreateAsync($"/large-{number}", new string('x', Large))).Error);
            }

            relays.BytesPerSecond = 1_000_000;
            away.Begin();
            await load.UntilAcknowledgedAsync(Writes);
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            relays.BytesPerSecond = int.MaxValue;
            await load.FinishAsync();
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_server_with_a_slow_disk_does_not_delay_the_others(bool leads)
    {
        using var directory = new TempDirectory();
        var library = directory.File("diskfault.so");
        await CompilerRun.LibraryAsync(Path.Combine(AppContext.BaseDirectory, "Disk", "c", "diskfault.c"), library);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3) with { Environment = Faulty });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var leader = await ensemble.LeaderAsync();
            var slow = leads ? leader : ensemble.Servers.First(server => server != leader);
            File.WriteAllText(directory.File($"fault-{ensemble.NumberOf(slow)}"), "sync-slow");
            await load.UntilAcknowledgedAsync(Writes);
            if (leads)
                Assert.Equal(leader, await ensemble.LeaderAsync());
            File.Delete(directory.File($"fault-{ensemble.NumberOf(slow)}"));
            await load.FinishAsync();
        });

        Dictionary<string, string> Faulty(int number) =>
            new() { ["LD_PRELOAD"] = library, ["QUOLL_DISK_FAULT"] = directory.File($"fault-{number}") };
    }

    [Fact]
    public async Task A_server_that_was_away_for_longer_than_the_log_reaches_back_is_sent_a_snapshot()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Failover(3, "snapCount=100", "autopurge.purgeInterval=200ms"));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            var leader = await ensemble.LeaderAsync();
            var away = ensemble.Servers.First(server => server != leader);
            away.Kill();
            await load.UntilAcknowledgedAsync(Writes);
            var had = load.Ledger.HighestZxid;
            foreach (var server in ensemble.Running)
                await server.UntilAsync($"its log does not reach back to {had:x}", () => LogsOf(server).Min() > had);
            away.Begin();
            await away.UntilSaidAsync("is on disk and replaces this server's previous data");
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_server_that_was_away_joins_even_if_the_logs_that_it_needs_were_deleted()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Failover(3, "snapCount=100", "autopurge.purgeInterval=0"));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            var leader = await ensemble.LeaderAsync();
            var away = ensemble.Servers.First(server => server != leader);
            away.Kill();
            await load.UntilAcknowledgedAsync(Writes);

            // Like a cleanup job that keeps the newest three.
            foreach (var server in ensemble.Running)
            {
                await server.UntilAsync("it has many logs", () => LogsOf(server).Count > 5);
                foreach (var zxid in LogsOf(server).Order().SkipLast(3))
                    File.Delete(Path.Combine(server.VersionDirectory, $"log.{zxid:x}"));
            }

            away.Begin();
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    // The zxids in the names of the logs, each of the first transaction in the log.
    private static List<long> LogsOf(ServerProcess server) =>
        [.. Directory.GetFiles(server.VersionDirectory, "log.*").Select(path => Convert.ToInt64(Path.GetExtension(path)[1..], 16))];
}
