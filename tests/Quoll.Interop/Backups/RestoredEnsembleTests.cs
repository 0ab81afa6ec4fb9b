using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;
using Quoll.Tools.Backups;
using Quoll.Tools.Survey;

namespace Quoll.Interop.Backups;

/// <summary>An ensemble that has lost its data, and gets it back from a backup.</summary>
public sealed class RestoredEnsembleTests
{
    [Theory]
    [EachServer]
    public async Task An_ensemble_begins_again_with_restored_data_and_its_clients_return(ServerKind kind)
    {
        await using var ensemble = await EnsembleRun.StartAsync([kind, kind, kind]);
        using var directory = new TempDirectory();
        var (target, restored) = (directory.File("backups"), directory.File("restored"));
        var server = ensemble.Servers[0];
        var shell = new QuollShell(server.Address);
        await ensemble.ExplainAsync(async () =>
        {
            await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Addresses);
            await client.CreateAsync("/kept", "one"u8.ToArray());
            await client.CreateAsync("/ghost", default, CreateMode.Ephemeral);
            await shell.DoAsync("sync", "/");
            await shell.DoAsync("backup", target, "--data", server.ConfigFile);
            for (var change = 0; change < 20; change++)
                await client.SetAsync("/kept", "lost"u8.ToArray());

            // The restored data would replace that of the living ensemble, if a server with it could reach it.
            var (code, printed) = await shell.RunAsync("restore", target, "--to", restored, PatientQuestions.Option);
            Assert.Equal(2, code);
            Assert.Contains("serves clients. Restored data gets a newer epoch.", printed[0], StringComparison.Ordinal);
            foreach (var member in ensemble.Servers)
                await member.StopAsync();
            await shell.DoAsync("restore", target, "--to", restored);
            (code, printed) = await shell.RunAsync("restore", target, "--to", restored);
            Assert.Equal(1, code);
            Assert.EndsWith("exists: a restore needs an empty directory.", printed[0], StringComparison.Ordinal);

            foreach (var member in ensemble.Servers)
            {
                Directory.Delete(member.VersionDirectory, recursive: true);
                Directory.CreateDirectory(member.VersionDirectory);
                foreach (var file in Directory.GetFiles(Path.Combine(restored, "version-2")))
                    File.Copy(file, Path.Combine(member.VersionDirectory, Path.GetFileName(file)));
                member.Begin();
            }

            // This client has seen later changes than the restored ensemble has.
            await ensemble.AgreeAsync();
            Assert.Equal("one"u8.ToArray(), (await ReadAsync(client, "/kept"))!.Value.Data);
            Assert.Null(await ReadAsync(client, "/ghost"));
        });
    }

    [Fact]
    public async Task A_server_with_a_later_restore_of_its_own_undoes_no_confirmed_write()
    {
        await using var ensemble = await EnsembleRun.StartAsync([ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll]);
        using var directory = new TempDirectory();
        var (first, second, late) = (ensemble.Servers[0], ensemble.Servers[1], ensemble.Servers[2]);
        var shell = new QuollShell(first.Address);
        await ensemble.ExplainAsync(async () =>
        {
            await shell.DoAsync("create", "/a", "restored");
            await shell.DoAsync("backup", directory.Path, "--data", first.ConfigFile);
            await Task.WhenAll(ensemble.Servers.Select(server => server.StopAsync()));
            using var store = new FolderStore(directory.Path);
            using var reader = new BackupReader(store, TimeProvider.System, Assert.Fail);
            foreach (var (number, server) in ensemble.Servers.Index())
            {
                var restored = await reader.LoadAsync(default, TestContext.Current.CancellationToken);
                var now = DateTimeOffset.UtcNow.AddHours(number);
                Directory.Delete(server.VersionDirectory, recursive: true);
                RestoredDirectory.Write(restored.State, server.DataDirectory, now, RestoredDirectory.Renew(restored.State, default, now));
            }

            await Task.WhenAll(first.StartAsync(), second.StartAsync());
            await shell.DoAsync("set", "/a", "confirmed");
            await second.StopAsync();
            late.Begin();
            await first.UntilSaidAsync("the leader lacks acknowledged writes that this server has");
            await late.StopAsync();
            await Task.WhenAll(second.StartAsync(), first.UntilServingAsync());
            Assert.Equal(["confirmed"], await shell.DoAsync("get", "/a"));
        });
    }

    [Fact]
    public async Task A_client_returns_after_a_second_restore_of_the_same_backup()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        using var target = new TempDirectory();
        var shell = new QuollShell(server.Address);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CreateAsync("/a", "saved");
        await shell.DoAsync("backup", target.Path, "--data", server.ConfigFile);
        for (var round = 1; round <= 2; round++)
        {
            var seen = (await client.SetAsync("/a", "later")).Mzxid;
            await server.StopAsync();
            Directory.Delete(server.VersionDirectory, recursive: true);
            await shell.DoAsync("restore", target.Path, "--to", server.DataDirectory);
            await server.StartAsync();

            Assert.True(await ZxidOfAsync(server) > seen);
            Assert.Equal("saved"u8.ToArray(), (await ReadAsync(client, "/a"))!.Value.Data);
        }
    }

    private static async Task<long> ZxidOfAsync(ServerProcess server) =>
        SurveyedServer.Parse(server.Address, await server.AskAsync("srvr")).Zxid!.Value;

    private static async Task<Znode?> ReadAsync(ZooKeeperClient client, string path)
    {
        Znode? found = null;
        await Deadline.UntilAsync(TimeSpan.FromSeconds(20), "an answer", async () =>
        {
            try
            {
                found = await client.TryGetAsync(path);
                return true;
            }
            catch (ZooKeeperException e) when (e.Error is ErrorCode.ConnectionLoss or ErrorCode.SessionExpired)
            {
                return false;
            }
        });
        return found;
    }
}
