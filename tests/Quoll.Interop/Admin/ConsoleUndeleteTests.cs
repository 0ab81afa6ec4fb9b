using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Admin;

/// <summary>The console's "Undo delete", and the route of the API behind it.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleUndeleteTests(ConsoleCopy copy) : IAsyncLifetime
{
    private const string Super = $"digest super:{ServerProcess.SuperPassword}";
    private const string Ann = "digest ann:secret";

    private static readonly AclEntry[] OfAnn = [new(Permissions.All, "digest", "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=")];
    private static readonly AclEntry[] Unreadable = [new(Permissions.All & ~Permissions.Read, "world", "anyone")];
    private static readonly string[] Shop =
        ["/shop", "/shop/config", "/shop/flags", "/shop/flags/a", "/shop/flags/b", "/shop/jobs", "/shop/jobs/a"];

    private readonly int _port = LoopbackPorts.Free();
    private ServerProcess _server = null!;
    private ZooKeeperClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={_port}", "admin.console=write");
        _client = await ZooKeeperClient.ConnectAsync(_server.Address);
        await _client.CreateAsync("/ann", "", new CreateOptions { Acl = OfAnn });
        foreach (var path in Shop)
            await _client.CreateAsync(path, path);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task One_button_restores_a_subtree_with_the_plan_of_the_shell()
    {
        Prerequisites.Require("chromium");
        await copy.InstallAsync();
        await _client.CreateAsync("/lock", "", new CreateOptions { Mode = CreateMode.Ephemeral });
        await _client.DeleteAsync("/lock");
        await DeleteAsync(Shop);
        var (_, unconfirmed) = await new QuollShell(_server.Address).RunAsync(
            "undelete", "/shop", "--data", _server.ConfigFile, "--auth", $"digest:super:{ServerProcess.SuperPassword}");
        var plan = unconfirmed.SkipWhile(line => line != "+ /shop")
            .TakeWhile(line => !line.StartsWith("7 znodes are missing", StringComparison.Ordinal));

        var script = Path.Combine(copy.Path, "test/undelete.ts");
        using var page = ClientProgram.Start("node", script, $"http://127.0.0.1:{_port}", ServerProcess.SuperPassword);

        Assert.Equal(plan.Append("Restored 7 znodes at /shop."), await page.FinishAsync());
        foreach (var path in Shop)
            Assert.Equal(path, (await _client.GetAsync(path)).Text);
    }

    [Fact]
    public async Task The_command_works_at_the_prompt_with_a_relative_path()
    {
        await DeleteAsync(Shop[2..5]);
        await new QuollShell(_server.Address).ScriptAsync("cd /shop", $"undelete flags -y --data {_server.ConfigFile}");
        Assert.Equal("/shop/flags/b", (await _client.GetAsync("/shop/flags/b")).Text);
    }

    [Fact]
    public async Task A_dry_run_writes_nothing_and_recreated_znodes_keep_their_data()
    {
        await DeleteAsync(Shop);
        await _client.CreateAsync("/shop", "new");
        await _client.CreateAsync("/shop/newer", "", new CreateOptions { Acl = Unreadable });

        Assert.Equal(6, (await UndeleteAsync("/shop", new { dryRun = true })).GetProperty("missing").GetInt32());
        Assert.Null(await _client.ExistsAsync("/shop/config"));
        Assert.Equal(6, Restored(await UndeleteAsync("/shop", user: Ann)));
        Assert.Equal(0, Restored(await UndeleteAsync("/shop")));
        Assert.Equal("new", (await _client.GetAsync("/shop")).Text);
        Assert.Equal(4, (await _client.ExistsAsync("/shop"))?.NumChildren);
    }

    [Fact]
    public async Task A_confirmation_is_refused_only_if_it_would_restore_a_znode_deleted_after_the_plan()
    {
        await DeleteAsync(Shop);
        await _client.CommitAsync(new Transaction().Create("/shop").Create("/shop/config").Create("/shop/newer"));
        var planned = (await UndeleteAsync("/shop", new { dryRun = true })).GetProperty("planned");
        await _client.DeleteAsync("/shop/config");

        Assert.Matches("/shop/config was deleted", $"{await UndeleteAsync("/shop", new { planned }, status: 409)}");
        Assert.Equal(["newer"], (await _client.GetChildrenAsync("/shop")).Names);

        planned = (await UndeleteAsync("/shop", new { dryRun = true })).GetProperty("planned");
        await _client.SetAsync("/shop", "busy");
        await _client.CommitAsync(new Transaction().Create("/shop/jobs").Delete("/shop/newer"));
        Assert.Equal(5, Restored(await UndeleteAsync("/shop", new { planned })));
    }

    [Fact]
    public async Task An_earlier_deletion_is_reported_and_can_be_chosen()
    {
        await DeleteAsync(Shop);
        var until = $"0x{(await _client.ExistsAsync("/"))!.Value.Pzxid:x}";
        await _client.CreateAsync("/shop", "new");
        await _client.DeleteAsync("/shop");

        var last = await UndeleteAsync("/shop", new { dryRun = true });
        Assert.Matches("7 earlier deletes below /shop", $"{last}");
        Assert.NotNull(last.GetProperty("earlier").GetString());
        Assert.Equal(7, Restored(await UndeleteAsync("/shop", new { until })));
    }

    [Fact]
    public async Task A_missing_parent_is_restored_without_its_other_children()
    {
        await DeleteAsync(Shop);
        Assert.Equal(3, Restored(await UndeleteAsync("/shop/flags")));
        Assert.Equal("/shop", (await _client.GetAsync("/shop")).Text);
        Assert.Null(await _client.ExistsAsync("/shop/config"));
    }

    [Fact]
    public async Task Names_are_not_restored_below_a_parent_that_has_gained_readers()
    {
        await _client.SetAclAsync("/shop", Unreadable);
        await _client.DeleteAsync("/shop/config");
        await _client.SetAclAsync("/shop", AclEntry.Open);

        Assert.Matches("could list the names", $"{await UndeleteAsync("/shop/config", status: 400)}");
        Assert.Matches("lets more users list", $"{await UndeleteAsync("/shop/config", user: Ann, status: 403)}");
        Assert.Null(await _client.ExistsAsync("/shop/config"));
    }

    [Fact]
    public async Task A_request_needs_a_logged_delete_and_a_user_who_could_read_the_subtree()
    {
        await UndeleteAsync("/shop", status: 404);
        await UndeleteAsync("/", status: 404);
        await UndeleteAsync("/zookeeper/quota/shop", status: 400);
        await _client.SetAclAsync("/shop/flags", Unreadable);
        await DeleteAsync(Shop);

        await UndeleteAsync("/shop", new { until = "yesterday" }, status: 400);
        await UndeleteAsync("/shop", user: null, status: 403);
        Assert.DoesNotMatch("flags/", $"{await UndeleteAsync("/shop", user: Ann, status: 403)}");
        Assert.Equal(7, Restored(await UndeleteAsync("/shop")));
        await Assert.ThrowsAsync<NoAuthException>(async () => await _client.GetAsync("/shop/flags"));
    }

    private static int Restored(JsonElement answer) => answer.GetProperty("restored").GetInt32();

    // One transaction for each znode, as in kazoo's recursive delete.
    private async Task DeleteAsync(IEnumerable<string> paths)
    {
        foreach (var path in paths.Reverse())
            await _client.DeleteAsync(path);
    }

    private async Task<JsonElement> UndeleteAsync(
        string path, object? body = null, string? user = Super, int status = 200)
    {
        using var api = new ApiPort(_port) { User = user };
        return await api.SendAsync(HttpMethod.Post, $"undelete{path}", body ?? new { }, status);
    }
}
