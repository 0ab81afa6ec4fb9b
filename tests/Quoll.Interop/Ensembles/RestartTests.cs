using System.Net;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Recipes;
using static Quoll.Interop.Servers.ServerGroup;

namespace Quoll.Interop.Ensembles;

/// <summary>Clients and operators use real servers through elections, handovers and stops.</summary>
public sealed class RestartTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(ServerKind.Quoll, "keepConnections=true", true)]
    [InlineData(ServerKind.Quoll, "keepConnections=false", false)]
    [InlineData(ServerKind.Apache, "keepConnections=true", false)]
    [Keys("keepConnections")]
    public async Task The_connection_to_a_follower_outlives_the_leader(ServerKind kind, string setting, bool isKept)
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(kind, kind, kind) { Settings = [setting] });
        var leader = await ensemble.LeaderAsync();
        using var client = await RawClient.OpenAsync(ensemble.Servers.First(server => server != leader).Port);

        leader.Kill();
        await ensemble.AgreeAsync();

        await ensemble.ExplainAsync(async () => Assert.Equal(isKept, await WorksAsync(client)));
    }

    [Theory]
    [InlineData(ServerKind.Quoll, "keepConnections=true", true)]
    [InlineData(ServerKind.Quoll, "keepConnections=false", false)]
    [InlineData(ServerKind.Apache, "keepConnections=true", false)]
    public async Task A_client_that_reconnects_waits_for_the_disks_only_if_connections_are_kept(
        ServerKind kind, string setting, bool waits)
    {
        using var directory = new TempDirectory();
        var trigger = directory.File("fault");
        var faults = await Disk.DiskFailureTests.FaultsAsync(directory, trigger);
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(kind, kind, kind) { Settings = [setting, "syncLimit=100"], Environment = _ => faults });
        var leader = await ensemble.LeaderAsync();
        using var first = await RawClient.OpenAsync(leader.Port);
        await File.WriteAllTextAsync(trigger, "sync-hangs", Stop);

        var resuming = RawClient.OpenAsync(leader.Port, resumes: first);
        await (waits ? leader.UntilSaidAsync($"the disk of {leader.VersionDirectory} hangs") : resuming);

        Assert.Equal(waits, !resuming.IsCompleted);
        File.Delete(trigger);
        using var second = await resuming;
        Assert.Equal(first.SessionId, second.SessionId);
    }

    [Fact]
    public async Task Quolls_client_has_no_failed_request_while_the_leader_moves_and_all_servers_restart()
    {
        await using var ensemble = await EnsembleRun.StartAsync([ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll]);
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Addresses);
        var held = await new DistributedLock(client, "/lock").AcquireAsync();
        using var writer = ClientLoad.Pipelining(client);
        var shell = new QuollShell(ensemble.Addresses);
        await ensemble.ExplainAsync(async () =>
        {
            foreach (var server in ensemble.Servers)
            {
                var (number, before) = (ensemble.NumberOf(server), client.State.Server);
                var printed = await shell.DoAsync(["leader", $"{number}", .. Super]);
                Assert.Equal([$"Server {number} leads, at {server.Address}."], printed);
                await writer.AssertGoesOnAsync();
                Assert.Equal(before, client.State.Server);

                await RestartAsync(server);
                await RestartAsync(ensemble.Servers.First(each => each.Address == client.State.Server));
            }

            Assert.False(held.Lost.IsCancellationRequested, "the lock was lost");
        });

        async Task RestartAsync(ServerProcess server)
        {
            await ensemble.AgreeAsync();
            Assert.Equal(0, await server.StopAsync());
            await writer.AssertGoesOnAsync();
            server.Begin();
            await ensemble.AgreeAsync();
        }
    }

    [Fact]
    public async Task Apaches_follower_takes_logged_moves_and_a_handover_and_starts_on_its_files()
    {
        var plan = new EnsemblePlan(ServerKind.Apache, ServerKind.Quoll, ServerKind.Quoll) { Leader = 3 };
        await using var ensemble = await EnsembleRun.StartAsync(plan);
        var (apache, shell) = (ensemble.Servers[0], new QuollShell(ensemble.Addresses));
        await ensemble.ExplainAsync(async () =>
        {
            using var first = await RawClient.OpenAsync(ensemble.Servers[2].Port);
            using var second = await RawClient.OpenAsync(apache.Port, resumes: first);
            Assert.True(await WorksAsync(second));
            using var third = await RawClient.OpenAsync(ensemble.Servers[1].Port, resumes: second);

            var (code, printed) = await shell.RunAsync(["leader", "1", .. Super]);
            Assert.Equal(1, code);
            Assert.StartsWith("Nothing was done: server 1 runs Apache's server", printed[^1], StringComparison.Ordinal);
            await shell.DoAsync(["leader", "2", .. Super]);
            await ensemble.AgreeAsync();
            Assert.True(await WorksAsync(third));

            await ensemble.Servers[2].HandOverToAsync(ServerKind.Apache);
            await ensemble.AssertAllTheSameAsync();
        });
    }

    [Fact]
    public async Task A_server_that_stops_is_not_ready_and_closes_without_a_reset()
    {
        var admin = LoopbackPorts.Free();
        await using var server = await StartWithAdminAsync(admin);
        using var http = new HttpClient();
        using var client = await RawClient.OpenAsync(server.Port);
        await client.CallAsync(Ask.Ping);

        var stopping = server.StopAsync();
        Assert.Equal(-2, (await client.ReadReplyAsync()).Zxid);
        Assert.Null(await client.ReadFrameAsync());
        await client.SendAsync(Ask.Create("/late"));
        var readiness = await TryGetAsync(http, $"http://127.0.0.1:{admin}/readyz");
        client.Dispose();

        // On a slow machine, the server may have ended by now.
        Assert.NotEqual(HttpStatusCode.OK, readiness);
        Assert.Equal(0, await stopping);
        await server.StartAsync();
        Assert.Equal(["[zookeeper]"], await new QuollShell(server.Address).DoAsync("ls", "/"));
    }

    [Fact]
    public async Task The_commands_refuse_what_would_harm_and_what_the_caller_may_not_do()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with { Leader = 3 });
        var shell = new QuollShell(ensemble.Addresses);
        Assert.Equal(
            ["Server 3 can stop (voters in sync without it: 1, 2)."], await shell.DoAsync("status", "--can-stop", "3"));
        Assert.Equal(2, (await shell.RunAsync("status", "--can-stop", "4")).Code);
        Assert.Contains("permission", (await shell.RunAsync("leader", "1")).Printed[^1], StringComparison.Ordinal);

        await ensemble.Servers[0].StopAsync();

        var (code, printed) = await shell.RunAsync("status", "--can-stop", "3");
        Assert.Equal(
            (1, "Do not stop server 3: there would be no quorum (voters in sync without it: 2)."), (code, printed[0]));
        await shell.DoAsync("status", "--can-stop", "1");
        Assert.Equal(1, (await shell.RunAsync(["leader", "1", .. Super])).Code);
        Assert.Equal([$"Server 3 leads, at {ensemble.Servers[2].Address}."], await shell.DoAsync("leader"));
    }

    [Fact]
    [Keys("preferredLeaders", "preferredLeaderDelay")]
    public async Task A_preferred_server_takes_over_when_it_returns()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, "preferredLeaderDelay=1000"));
        var leader = await ensemble.LeaderAsync();
        var preferred = ensemble.Servers.First(server => server != leader);
        foreach (var server in ensemble.Servers.Where(server => server != preferred))
        {
            await server.StopAsync();
            ensemble.Configure(server, $"preferredLeaders={ensemble.NumberOf(preferred)}");
            server.Begin();
            await server.UntilAnswersAsync();
        }

        await preferred.StopAsync();
        await ensemble.AgreeAsync();
        var substitute = await ensemble.LeaderAsync();
        var handover = $"not in preferredLeaders; server {ensemble.NumberOf(preferred)} leads from now on";

        // It may have handed over once already, during the restarts.
        var earlier = Handovers();
        preferred.Begin();

        await substitute.UntilAsync($"it logs: {handover}", () => Handovers() > earlier);
        await ensemble.AgreeAsync();
        Assert.Equal(preferred, await ensemble.LeaderAsync());

        int Handovers() => substitute.WholeOutput.Split(handover).Length - 1;
    }

    [Fact]
    public async Task Balance_moves_clients_to_a_server_that_has_returned()
    {
        await using var ensemble = await EnsembleRun.StartAsync([ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll]);
        var empty = ensemble.Servers[0];
        await empty.StopAsync();
        var clients = await Task.WhenAll(
            Enumerable.Range(0, 30).Select(async _ => await ZooKeeperClient.ConnectAsync(ensemble.Addresses)));
        var sessions = Array.ConvertAll(clients, client => client.Session);
        empty.Begin();
        await ensemble.AgreeAsync();

        await new QuollShell(ensemble.Addresses).DoAsync(["balance", "--rate", "20", .. Super]);

        await Task.WhenAll(clients.Select(client => client.SyncAsync("/").AsTask()));
        Assert.Contains(clients, client => client.State.Server == empty.Address);
        Assert.Equal(sessions, clients.Select(client => client.Session));
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Balance_counts_a_server_once_and_stops_if_clients_do_not_return()
    {
        await using var ensemble = await EnsembleRun.StartAsync([ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll]);
        var full = ensemble.Servers[0];
        using var first = await RawClient.OpenAsync(full.Port);
        using var second = await RawClient.OpenAsync(full.Port);
        var twice = new QuollShell($"{full.Address},localhost:{full.Port}");
        Assert.Equal(2, (await twice.RunAsync(["balance", .. Super])).Code);

        var balancing = new QuollShell(ensemble.Addresses).RunAsync(["balance", "--rate", "1", .. Super]);
        Assert.Null(await first.ReadFrameAsync());
        first.Dispose();

        var (code, printed) = await balancing;
        Assert.Equal(1, code);
        Assert.StartsWith("Stopped after closing 1 connection:", printed[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_admin_server_sheds_connections_for_the_superuser()
    {
        var admin = LoopbackPorts.Free();
        await using var server = await StartWithAdminAsync(admin);
        using var first = await RawClient.OpenAsync(server.Port);
        using var second = await RawClient.OpenAsync(server.Port);

        Assert.Equal(HttpStatusCode.Unauthorized, (await ShedAsync(admin, """{"percentage": 100}""", null)).Status);
        foreach (var wrong in (string[])["", "{", "[]", "{}", """{"percentage": 101}""", """{"percentage": "all"}"""])
            Assert.Equal(HttpStatusCode.BadRequest, (await ShedAsync(admin, wrong)).Status);
        var (_, answer) = await ShedAsync(admin, """{"percentage": 50}""");

        Assert.Equal((1, 50), ((int)answer["connections_shed"]!, (int)answer["percentage_requested"]!));
        Assert.NotEqual(await WorksAsync(first), await WorksAsync(second));
    }

    private static async Task<ServerProcess> StartWithAdminAsync(int port)
    {
        var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={port}");
        await server.UntilPortsAreOpenAsync(port);
        return server;
    }

    private static async Task<bool> WorksAsync(RawClient client)
    {
        await client.SendInVainAsync(client.Frame(Ask.SetData("/", [])));
        while (await client.ReadFrameAsync() is { } frame)
        {
            if (new BytesReader(frame).Int() > 0)
                return true;
        }

        return false;
    }

    private static async Task<HttpStatusCode?> TryGetAsync(HttpClient http, string url)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(url), Stop);
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private static async Task<(HttpStatusCode Status, JsonNode Answer)> ShedAsync(
        int port, string body, string? password = ServerProcess.SuperPassword)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(
            HttpMethod.Post, $"http://127.0.0.1:{port}/commands/shed_connections");
        request.Content = new StringContent(body);
        if (password is not null)
            request.Headers.TryAddWithoutValidation("Authorization", $"digest super:{password}");
        using var answer = await http.SendAsync(request, Stop);
        return (answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync(Stop))!);
    }
}
