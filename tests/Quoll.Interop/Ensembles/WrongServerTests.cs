using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>Misconfigured servers: with the number of another server, or with the disk of another ensemble.</summary>
[Trait("server", "Quoll")]
public sealed class WrongServerTests
{
    private const int Clients = 3;
    private const int Writes = 200;

    [Fact]
    public async Task Two_servers_with_one_number_are_reported_and_nothing_is_lost()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Failover(3, "snapCount=20000") with { Leader = 2 });
        await ensemble.ExplainAsync(async () =>
        {
            // The server with the larger id opens the election connection. So the double of server 3 connects to this
            // leader, while a connection to server 3 reaches the real one.
            await ensemble.MakeLeadAsync(ensemble.Servers[1]);
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var leader = ensemble.Servers[1];
            await using (var other = ensemble.CreateDouble(3))
            {
                other.Begin();
                await leader.UntilSaidAsync(
                    "server 3 was disconnected: a newer connection has the same server id. Either it has reconnected, "
                    + "or another server has its id");
                await leader.UntilSaidAsync("If this repeats, two servers have the same id");
                await load.UntilAcknowledgedAsync(Writes);
            }

            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_server_with_anothers_number_on_the_same_machine_does_not_start()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, "snapCount=20000"));
        await ensemble.ExplainAsync(async () =>
        {
            var wrong = ensemble.Servers[0];
            wrong.Kill();
            var myid = Path.Combine(wrong.DataDirectory, "myid");
            await File.WriteAllTextAsync(myid, "2", TestContext.Current.CancellationToken);
            wrong.Begin();
            Assert.NotEqual(0, await wrong.EndAsync());
            Assert.Contains($"{ensemble.QuorumPort(ensemble.Servers[1]).Port}", wrong.Output, StringComparison.Ordinal);
            Assert.Contains("in use", wrong.Output, StringComparison.Ordinal);
            await File.WriteAllTextAsync(myid, "1", TestContext.Current.CancellationToken);
            await ensemble.AssertAllTheSameAsync();
        });
    }

    [Fact]
    public async Task A_server_whose_myid_belongs_to_another_machine_logs_which_line_this_machine_has()
    {
        // No machine has an address of the range for documentation, and a server does not connect to its own line.
        await using var server = ServerProcess.Create(ServerKind.Quoll);
        server.Configure(
        [
            "initLimit=5", "syncLimit=2", "server.1=192.0.2.1:2888:3888",
            $"server.3=127.0.0.1:{LoopbackPorts.Free()}:{LoopbackPorts.Free()}",
        ]);
        var myid = Path.Combine(server.DataDirectory, "myid");
        await File.WriteAllTextAsync(myid, "1", TestContext.Current.CancellationToken);

        server.Begin();

        await server.UntilSaidAsync("myid says 1, but this machine has the address of server 3");
    }

    [Fact]
    public async Task A_server_with_the_disk_of_an_ensemble_that_is_ahead_is_kept_out_and_logs_why()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3, "snapCount=20000"));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var leader = await ensemble.LeaderAsync();
            var wrong = ensemble.Servers.First(server => server != leader);
            wrong.Kill();
            await PutForeignHistoryAsync(wrong);
            wrong.Begin();
            await wrong.UntilSaidAsync("the leader lacks acknowledged writes that this server has");
            await load.UntilAcknowledgedAsync(Writes);
            Assert.Equal(leader, await ensemble.LeaderAsync());

            // With an empty disk it can join.
            wrong.Kill();
            Directory.Delete(wrong.VersionDirectory, recursive: true);
            wrong.Begin();
            await ensemble.AgreeAsync();
            await load.FinishAsync();
        });
    }

    [Theory]
    [InlineData(ServerKind.Quoll)]
    [InlineData(ServerKind.Apache)]
    public async Task Servers_with_different_lists_are_reported_on_both_sides_and_nothing_is_lost(ServerKind kind)
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(kind, ServerKind.Quoll, ServerKind.Quoll) { Leader = 2, Timing = Timeouts.Failover });
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[1]);
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var wrong = ensemble.Servers[2];
            wrong.Kill();
            await File.AppendAllLinesAsync(
                wrong.ConfigFile, ["server.4=127.0.0.1:1:2:participant"], TestContext.Current.CancellationToken);
            wrong.Begin();
            await ensemble.Servers[1].UntilSaidAsync(
                "of server 3 differs from this server's; "
                + "that server has server.4 as a voter, but this server's active configuration does not");
            await wrong.UntilSaidAsync(
                "of server 1 differs from this server's; "
                + "this server's active configuration has server.4 as a voter, but that server does not");
            await load.UntilAcknowledgedAsync(Writes);

            wrong.Kill();
            var lines = await File.ReadAllLinesAsync(wrong.ConfigFile, TestContext.Current.CancellationToken);
            await File.WriteAllLinesAsync(wrong.ConfigFile, lines[..^1], TestContext.Current.CancellationToken);
            wrong.Begin();
            await ensemble.AgreeAsync();
            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_server_that_lost_its_disk_does_not_vote_if_db_autocreate_is_off()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3, "snapCount=20000"));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var leader = await ensemble.LeaderAsync();
            var wiped = ensemble.Servers.First(server => server != leader);
            var behind = ensemble.Servers.First(server => server != leader && server != wiped);
            behind.Kill();
            await load.UntilAcknowledgedAsync(Writes);
            leader.Kill();
            wiped.Kill();
            Directory.Delete(wiped.VersionDirectory, recursive: true);
            await File.AppendAllLinesAsync(wiped.ConfigFile, ["db.autocreate=false"], TestContext.Current.CancellationToken);

            // Some acknowledged writes are only on the leader's disk. The two others are a quorum, but must not continue without them.
            wiped.Begin();
            await wiped.UntilSaidAsync("its disk was lost");
            behind.Begin();
            await behind.UntilSaidAsync($"cannot reach server {ensemble.NumberOf(leader)} yet");
            leader.Begin();
            await ensemble.AgreeAsync();
            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
            await ensemble.AssertAllTheSameAsync();
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_Apache_server_that_lost_its_disk_is_sent_everything_if_db_autocreate_is_off(bool observes)
    {
        var token = TestContext.Current.CancellationToken;
        var third = observes ? ServerKind.Quoll : ServerKind.Apache;
        var plan = new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, third)
        {
            Observers = observes ? [ServerKind.Apache] : [],
            Leader = 2,
        };
        await using var ensemble = await EnsembleRun.StartAsync(plan);
        await ensemble.ExplainAsync(async () =>
        {
            using var session = await RawSession.OpenAsync(ensemble.Servers[1].EndPoint);
            Assert.Equal(ErrorCode.Ok, (await session.CreateAsync("/before", "")).Error);
            var wiped = ensemble.Servers[^1];
            wiped.Kill();
            Directory.Delete(wiped.VersionDirectory, recursive: true);
            await File.AppendAllLinesAsync(wiped.ConfigFile, ["db.autocreate=false"], token);

            wiped.Begin();

            await ensemble.AgreeAsync();
            using var rejoined = await RawSession.OpenAsync(wiped.EndPoint);
            Assert.Equal(ErrorCode.Ok, (await rejoined.CreateAsync("/before/after", "")).Error);
            await ensemble.AssertAllTheSameAsync();
        });
    }

    // Creates the directory of a server that first ran alone, and later in the seventh epoch of an ensemble.
    private static async Task PutForeignHistoryAsync(ServerProcess server)
    {
        Directory.Delete(server.VersionDirectory, recursive: true);
        await using var foreign = await ServerProcess.StartAsync(ServerKind.Quoll);
        using (var session = await RawSession.OpenAsync(foreign.EndPoint))
            Assert.Equal(ErrorCode.Ok, (await session.CreateAsync("/foreign", "")).Error);
        await foreign.StopAsync();
        Directory.CreateDirectory(server.VersionDirectory);
        foreach (var file in Directory.GetFiles(foreign.VersionDirectory))
            File.Copy(file, Path.Combine(server.VersionDirectory, Path.GetFileName(file)));
        foreach (var epoch in (string[])["acceptedEpoch", "currentEpoch"])
            await File.WriteAllTextAsync(Path.Combine(server.VersionDirectory, epoch), "7", TestContext.Current.CancellationToken);
    }
}
