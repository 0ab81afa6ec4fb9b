using System.Text;
using Quoll.Client;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>
/// Ensembles of both kinds of servers change their members while clients write, watch and move. Each leader is removed, so that both kinds
/// hand over and take over.
/// </summary>
public sealed class ReconfigTests
{
    private const ServerKind Apache = ServerKind.Apache;
    private const ServerKind Quoll = ServerKind.Quoll;
    private const int Clients = 5;
    private const int Writes = 100;

    /// <summary>Three participants and an observer.</summary>
    public static TheoryData<ServerKind[], ServerKind> Mixtures => new()
    {
        { [Quoll, Apache, Quoll], Apache },
        { [Apache, Quoll, Apache], Quoll },
    };

    [Theory, MemberData(nameof(Mixtures))]
    public async Task Members_change_under_load_whichever_kind_leads(ServerKind[] voters, ServerKind observer)
    {
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(voters)
        {
            Observers = [observer],
            Timing = Timeouts.Failover,
            Settings = ["reconfigEnabled=true", "skipACL=yes", "tickTime=300"],
        });
        await ensemble.ExplainAsync(async () =>
        {
            await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Addresses, TestContext.Current.CancellationToken);
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await ChangeAsync(ensemble, client, new() { Joining = [ensemble.LineOf(ensemble.Servers[3])] }, "1 2 3 4");
            for (var round = 0; round < 2; round++)
            {
                await load.UntilAcknowledgedAsync(Writes);
                var leader = await ensemble.LeaderAsync();
                var number = ensemble.NumberOf(leader);
                var others = string.Join(' ', Enumerable.Range(1, 4).Where(other => other != number));
                await ChangeAsync(ensemble, client, new() { Leaving = [number] }, others);
                await load.UntilAcknowledgedAsync(Writes);
                Assert.NotEqual(leader, await ensemble.LeaderAsync());
                await ChangeAsync(ensemble, client, new() { Joining = [ensemble.LineOf(leader)] }, "1 2 3 4");
            }

            await load.FinishAsync();
        });
    }

    [Fact]
    public async Task A_client_that_knows_one_server_finds_the_others_and_leaves_a_removed_one()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(Quoll, Apache, Quoll) { Settings = ["reconfigEnabled=true", "skipACL=yes", "tickTime=300"] });
        await ensemble.ExplainAsync(async () =>
        {
            // The test's configuration files have no addresses for clients.
            await using var admin = await ZooKeeperClient.ConnectAsync(ensemble.Addresses, TestContext.Current.CancellationToken);
            await ChangeAsync(ensemble, admin, new() { Members = [.. ensemble.Servers.Select(ensemble.LineOf)] }, "1 2 3");
            var removed = ensemble.Servers[0];
            await using var client = await ZooKeeperClient.ConnectAsync(
                new ZooKeeperClientOptions { ConnectionString = removed.Address, FollowsConfiguration = true },
                TestContext.Current.CancellationToken);
            var session = client.Session;

            await ChangeAsync(ensemble, admin, new() { Leaving = [1] }, "2 3");
            await Deadline.UntilAsync(
                TimeSpan.FromSeconds(30), "the client is connected to another server",
                () => Task.FromResult(client.State.State == ConnectionState.Connected && client.State.Server != removed.Address));
            await removed.StopAsync();
            await client.SyncAsync(cancellationToken: TestContext.Current.CancellationToken);
            Assert.Equal(session, client.Session);
        });
    }

    [Fact]
    [Keys("reconfigEnabled", "skipACL")]
    public async Task Clients_spread_over_all_servers_when_an_ensemble_grows_and_none_loses_its_session()
    {
        const int Many = 1000;
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Failover(3, "reconfigEnabled=true", "skipACL=yes") with { Observers = [Quoll, Quoll] });
        await ensemble.ExplainAsync(async () =>
        {
            string[] lines = [.. ensemble.Servers.Select(ensemble.LineOf)];
            await using var admin = await ZooKeeperClient.ConnectAsync(ensemble.Addresses, TestContext.Current.CancellationToken);
            await ChangeAsync(ensemble, admin, new() { Members = lines[..3] }, "1 2 3");
            var options = new ZooKeeperClientOptions
            {
                ConnectionString = string.Join(',', ensemble.Servers.Take(3).Select(server => server.Address)),
                SessionTimeout = Timeouts.Session,
                FollowsConfiguration = true,
            };
            var clients = await Task.WhenAll(Enumerable.Range(0, Many).Select(_ => ZooKeeperClient.ConnectAsync(options).AsTask()));
            var sessions = clients.Select(client => client.Session).ToList();

            await ChangeAsync(ensemble, admin, new() { Joining = lines[3..] }, "1 2 3 4 5");

            // Two of five clients move. With 1000 clients, a deviation by more than a tenth of all is impossible in practice.
            string[] added = [.. ensemble.Servers.Skip(3).Select(server => server.Address)];
            await Deadline.UntilAsync(
                TimeSpan.FromSeconds(30), "two fifths of the clients have moved to the new servers",
                () => Task.FromResult(clients.Count(client => added.Contains(client.State.Server)) > Many * 3 / 10));
            await Task.WhenAll(clients.Select(client => client.SyncAsync().AsTask()));
            Assert.InRange(clients.Count(client => added.Contains(client.State.Server)), Many * 3 / 10, Many / 2);
            Assert.Equal(sessions, clients.Select(client => client.Session));
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        });
    }

    // A leader that hands over may close the connection before it answers.
    private static async Task ChangeAsync(EnsembleRun ensemble, ZooKeeperClient client, Reconfiguration change, string voters)
    {
        try
        {
            await client.ReconfigureAsync(change, TestContext.Current.CancellationToken);
        }
        catch (ConnectionLossException)
        {
        }

        await ensemble.AgreeAsync();
        var list = Encoding.UTF8.GetString((await client.GetConfigAsync(TestContext.Current.CancellationToken)).Data);
        Assert.Equal(voters, string.Join(' ', list.Split('\n').Where(line => line.Contains(":participant", StringComparison.Ordinal))
            .Select(line => line["server.".Length..line.IndexOf('=', StringComparison.Ordinal)])));
    }
}
