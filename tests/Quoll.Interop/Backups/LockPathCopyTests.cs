using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Backups;

/// <summary>No way to copy znodes makes the path of a lock permanent, or gives a znode its signature.</summary>
[Trait("server", "Quoll")]
public sealed class LockPathCopyTests
{
    private static readonly string[] Locks = ["/app/idle", "/app/idle/inner", "/app/parent", "/app/written"];

    [Theory]
    [InlineData("cp"), InlineData("mv"), InlineData("export"), InlineData("export --at"), InlineData("restore")]
    [InlineData("undelete"), InlineData("api/export"), InlineData("api/undelete")]
    public async Task A_copy_leaves_out_the_paths_of_locks_that_have_nothing_lasting(string way)
    {
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll,
            "admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write",
            "znode.container.checkIntervalMs=3600000");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        using var api = new ApiPort(port) { User = $"digest super:{ServerProcess.SuperPassword}" };
        var (shell, data) = (new InProcessShell(server.Address), $"--data {server.ConfigFile}");
        foreach (var path in Locks)
            await (await new DistributedLock(client, path).AcquireAsync()).DisposeAsync();
        await client.CreateAsync("/app/parent/lasting");
        var moment = (await client.SetAsync("/app/written", "data")).Mzxid;
        Assert.Equal("container", (await api.GetAsync("znodes/app/idle")).GetProperty("kind").GetString());
        Assert.Equal("persistent", (await api.GetAsync("znodes/app/written")).GetProperty("kind").GetString());

        var root = way.EndsWith("undelete", StringComparison.Ordinal) ? "/app" : "/copy";
        if (root == "/app")
            await client.DeleteRecursiveAsync("/app");
        await (way switch
        {
            "cp" => shell.DoAsync("cp -r /app /copy"),
            "mv" => shell.DoAsync("mv /app /copy"),
            "export" => ImportAsync((await shell.DoAsync("export /app")).Output),
            "export --at" => ImportAsync((await shell.DoAsync($"export /app --at {moment} {data}")).Output),
            "restore" => shell.DoAsync($"restore {server.ConfigFile} --at {moment} --subtree /app --into /copy"),
            "undelete" => shell.DoAsync($"undelete /app {data}"),
            "api/export" => ImportAsync(await api.SendTextAsync(HttpMethod.Get, "export/app", null)),
            _ => (Task)api.SendAsync(HttpMethod.Post, "undelete/app", new { }),
        });

        Assert.Equal(["parent", "written"], (await client.GetChildrenAsync(root)).Names.Order());
        Assert.False(SignedPath.Matches((await client.GetAsync($"{root}/parent")).Stat));
        Assert.NotNull(await client.ExistsAsync($"{root}/parent/lasting"));

        Task ImportAsync(string lines) => (shell with { Input = lines }).DoAsync("import /copy");
    }

    [Fact]
    public async Task Such_a_path_is_no_difference_and_is_moved_if_the_user_names_it()
    {
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "znode.container.checkIntervalMs=3600000");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new InProcessShell(server.Address);
        await (await new DistributedLock(client, "/app/lock").AcquireAsync()).DisposeAsync();

        await shell.DoAsync("cp -r /app /copy");
        await shell.DoAsync("diff /app /copy");
        await shell.DoAsync("mv /app/lock /moved");

        Assert.NotNull(await client.ExistsAsync("/moved"));
    }
}
