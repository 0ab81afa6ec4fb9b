using System.Net;
using Quoll.Client;
using Quoll.Interop.Backups;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Ensembles.RandomFaults;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Embedded;

/// <summary>The commands of <c>quoll</c> work with embedded servers.</summary>
[Trait("server", "Quoll")]
public sealed class OperatorTests
{
    [Fact]
    public async Task Applications_run_on_the_files_of_init_and_the_tools_and_settings_reach_them()
    {
        await using var ensemble = new InitEnsemble(Application.Program);
        var (keys, first) = (ensemble.FolderOf("orders"), ensemble.Servers[0]);
        foreach (var server in ensemble.Servers)
        {
            server.WriteAppSettings(new
            {
                Quoll = new { admin = new { enableServer = true }, leaderTimeout = Application.LeaderTimeout },
                ZooKeeper = new
                {
                    ConnectionString = "/orders",
                    Tls = true,
                    TlsCaFile = $"{keys}/ca.pem",
                    TlsCertificateFile = $"{keys}/client.pem",
                },
            });
        }

        var sample = ensemble.Servers[2];
        sample.Place = sample.Place with { Program = Application.Sample };
        await ensemble.StartAsync("orders");
        var path = await first.CallAsync("/ephemeral");

        var printed = await ensemble.RunAsAsync("admin", $"""
            quoll sync /
            quoll ls /orders
            quoll put /orders/config/Currency CHF
            quoll status --all {PatientQuestions.Option}
            quoll doctor {first.ConfigFile} {PatientQuestions.Option}
            quoll backup backups --data {first.ConfigFile}
            """);
        await Deadline.UntilAsync(
            Application.Patience, "the setting arrives", async () => await sample.CallAsync("/currency") == "CHF",
            () => sample.Output);
        Assert.Contains($"{path[1..]}]", printed, StringComparison.Ordinal);
        Assert.Contains("Serving with a quorum, and can lose one more server.", printed, StringComparison.Ordinal);
        using var handler = new SocketsHttpHandler { SslOptions = ensemble.OptionsOf("admin").Tls!() };
        using var http = new HttpClient(handler);
        var console = await http.GetStringAsync(new Uri($"https://{first.Place.Address}:{ensemble.ConsolePort}/"));
        Assert.Contains("<title>", console, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reload_reads_the_section_and_the_file_and_outlives_a_restore()
    {
        var port = LoopbackPorts.Free();
        await using var server = Application.Standalone(null, "admin.enableServer=true", $"admin.serverPort={port}");
        server.WriteAppSettings(new { Quoll = new { maxClientCnxns = 50 } });
        await server.StartAsync();
        var shell = new QuollShell(server.Address);
        await shell.DoAsync("put", "/a", "then");
        var (_, download) = await SnapshotRestoreTests.SendAsync(port, "snapshot");
        await shell.DoAsync("put", "/a", "later");

        server.WriteAppSettings(new { Quoll = new { maxClientCnxns = 77 } });
        await File.AppendAllLinesAsync(server.ConfigFile, ["maxCnxns=88"]);
        await Deadline.UntilAsync(Application.Patience, "the section is reloaded", async () =>
            (await shell.DoAsync("reload", "--data", server.DataDirectory))
                .Contains("changed: maxClientCnxns: 50 -> 77"));
        Assert.Equal(HttpStatusCode.OK, (await SnapshotRestoreTests.SendAsync(port, "restore", download)).Status);
        await SnapshotRestoreTests.UntilRestoredAsync(server);

        Assert.Equal(["then"], await shell.DoAsync("get", "/a"));
        Assert.Contains("changed: maxCnxns: 0 -> 88", server.Output, StringComparison.Ordinal);
        Assert.Contains("maxClientCnxns=77\n", await server.AskAsync("conf"), StringComparison.Ordinal);
        await server.UntilReadyAsync();
    }

    [Fact]
    public async Task Members_move_out_to_quoll_serve_and_back_while_a_client_keeps_its_session()
    {
        await using var ensemble = await EnsembleRun.StartAsync(Application.Three);
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Addresses);
        await client.CreateAsync("/ephemeral", "mine", CreateMode.Ephemeral);

        foreach (var place in (ServerPlace[])[ServerPlace.Loopback, Application.Place])
        {
            foreach (var server in ensemble.Servers)
            {
                if (server.Place.Program is not null)
                    await server.UntilReadyAsync();
                Assert.Equal(0, await server.StopAsync());
                server.Place = place;
                server.Begin();
                await ensemble.AgreeAsync();
                await LockLoad.AskAsync(server, Ask.Create("/written-", "", CreateMode.PersistentSequential));
            }
        }

        await client.SyncAsync("/");
        Assert.Equal("mine", (await client.GetAsync("/ephemeral")).Text);
        Assert.InRange((await client.GetChildrenAsync("/")).Names.Count(name => name[0] == 'w'), 6, int.MaxValue);
        await ensemble.AssertAllTheSameAsync();
    }
}
