using System.Text;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Packages;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Backups;

/// <summary>The tools write what they have shown, and say what they have left out.</summary>
public sealed class RestorePlanTests(RecipeServers servers)
{
    [Fact]
    public async Task An_undo_writes_only_the_paths_of_its_plan_even_if_they_are_busy()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CommitAsync(new Transaction().Create("/a").Create("/a/busy").Create("/a/offset"));
        var then = (await client.CreateAsync("/a/job")).Stat.Czxid;
        await client.SetAsync("/a/busy", "mistake");
        var meanwhile = new Transaction().Set("/a/busy", new byte[1]).Set("/a/offset", new byte[1]).Delete("/a/job");
        var shell = new InProcessShell(server.Address) { AfterPlan = async () => await client.CommitAsync(meanwhile) };

        var (_, errors) = await shell.DoAsync($"restore {server.ConfigFile} --at {then} --subtree /a --overwrite");

        Assert.Contains("2 znodes were changed or deleted after the plan", errors, StringComparison.Ordinal);
        Assert.Empty((await client.GetAsync("/a/busy")).Data);
        Assert.Single((await client.GetAsync("/a/offset")).Data);
        Assert.Null(await client.ExistsAsync("/a/job"));

        var busy = shell with { Input = """{"path":"","data":""}""" };
        meanwhile = new Transaction().Set("/a/offset", new byte[2]);
        await busy.DoAsync("import /a/offset --overwrite");
        Assert.Empty((await client.GetAsync("/a/offset")).Data);
    }

    [Theory]
    [EachServer]
    public async Task The_copy_of_a_queue_in_use_continues_after_the_items_that_were_written(ServerKind kind)
    {
        var address = (await servers.ServerAsync(kind)).Address + await servers.CreateRootAsync(kind, "live");
        await using var client = await ZooKeeperClient.ConnectAsync(address);
        await client.CreateAsync("/q");
        var shell = new InProcessShell(address)
        {
            AfterPlan = async () =>
            {
                await client.DeleteAsync(await AddItemAsync(client, "/q"));
                await AddItemAsync(client, "/q");
            },
        };

        await shell.DoAsync("cp -r /q /copy");

        Assert.Equal("/copy/item-0000000002", await AddItemAsync(client, "/copy"));
    }

    [Theory]
    [EachServer]
    public async Task Counters_are_copied_unless_an_option_limits_them_to_the_children(ServerKind kind)
    {
        var address = (await servers.ServerAsync(kind)).Address + await servers.CreateRootAsync(kind, "worn");
        await using var client = await ZooKeeperClient.ConnectAsync(address);
        var shell = new InProcessShell(address)
        {
            Input = """
                {"path":"","data":"","sequenceCounter":1200}
                {"path":"/item-0000000006","data":""}
                """,
        };

        var (_, errors) = await shell.DoAsync("import /a");
        Assert.Equal(kind != ServerKind.Quoll, errors.Contains("--counters children", StringComparison.Ordinal));
        await shell.DoAsync("cp /a /same");
        Assert.Equal("/same/item-0000001200", await AddItemAsync(client, "/same"));

        foreach (var (command, target) in new[] { ("import", "/b"), ("cp -r /a", "/c"), ("mv /a", "/d") })
        {
            await shell.DoAsync($"{command} {target} --counters children");
            Assert.Equal($"{target}/item-0000000007", await AddItemAsync(client, target));
        }
    }

    [Theory]
    [EachServer]
    public async Task Only_the_prompt_asks_before_it_creates_many_temporary_znodes(ServerKind kind)
    {
        var address = (await servers.ServerAsync(kind)).Address + await servers.CreateRootAsync(kind, "asks");
        await new InProcessShell(address) { Input = """{"path":"","data":"","sequenceCounter":1200}""" }
            .DoAsync("import /a");
        using var terminal = new Terminal(
            200, 30, "env", $"QUOLL_SERVER={address}", "sh", "-c", "\"$0\" cp /a /b && clear && \"$0\" shell",
            ServerCommand.QuollProgram);

        await terminal.UntilEndsWithAsync("]");
        Assert.DoesNotContain("temporary znodes?", terminal.Screen(), StringComparison.Ordinal);
        terminal.Type("cp /b /c");
        terminal.Press("Enter");
        await terminal.UntilContainsAsync(kind == ServerKind.Quoll ? "was copied" : "1200 temporary znodes?");
    }

    [Fact]
    public async Task A_suggested_command_repeats_the_connection_options_without_the_password()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var (shell, file) = (new QuollShell(server.Address), $"{server.ConfigFile}.client");
        await File.WriteAllTextAsync(file, "client.secure=false");
        await shell.ScriptAsync("create /a", "create /a/b", "delete /a/b", "set /a new", "delete /a");
        string[] options = ["--server", server.Address, "--client-configuration", file];

        var printed = await shell.DoAsync(
            ["undelete", "/a", "-y", "--data", server.ConfigFile, "--auth", "digest:ann:secret", .. options]);

        var command = printed[^1].Split("run: quoll ")[1].Split(' ');
        Assert.Equal(["--subtree", "/a", .. options], command[4..]);
        await shell.DoAsync([.. command, "-y"]);
        await shell.DoAsync("get", "/a/b");
    }

    [Fact]
    public async Task History_lists_a_change_of_an_ACL_in_the_words_that_scripts_read()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var printed = await new QuollShell(server.Address)
            .ScriptAsync("create /a", "setAcl /a world:anyone:ra", $"history /a --data {server.ConfigFile}");
        Assert.Contains(printed, line => line.EndsWith("  acl ACL version 1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Undelete_finds_the_local_server_and_names_the_command_for_earlier_deletes()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var other = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new InProcessShell(server.Address);
        await client.CommitAsync(new Transaction().Create("/a").Create("/a/b").Create("/a/b/c").Create("/a/job"));
        await client.DeleteAsync("/a/job");
        await shell.DoAsync("deleteall /a/b");
        await client.DeleteAsync((await client.CreateAsync("/a/lock", default, CreateMode.Ephemeral)).Path);
        await shell.DoAsync("deleteall /a");

        var folder = Path.GetDirectoryName(server.ConfigFile);
        Assert.Matches("Cannot verify that the default file .* belongs to", (await UndeleteAsync(other)).Errors);
        var run = await UndeleteAsync(server);
        run.Success();

        Assert.Matches("does not cover 3 earlier deletes below /a[.] .*series of deletes .2 znodes", run.Errors);
        await shell.DoAsync(run.Errors.Split("run: quoll ")[1].Trim());
        Assert.NotNull(await client.ExistsAsync("/a/b/c"));
        Assert.Equal(["b"], (await client.GetChildrenAsync("/a")).Names);

        Task<PackagingScript> UndeleteAsync(ServerProcess at) => PackagingScript.RunAsync(
            new(ServerCommand.QuollProgram, ["undelete", "/a", "--yes"])
            {
                Environment = { ["QUOLL_SERVER"] = at.Address, ["ZOOCFGDIR"] = folder },
            });
    }

    [Theory]
    [InlineData("", "/a")]
    [InlineData("/a", "/")]
    [InlineData("", "/")]
    public async Task An_export_at_a_moment_equals_the_export_that_was_made_then(string chroot, string path)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new InProcessShell(server.Address + chroot);
        await client.CreateAsync("/a", "x", new CreateOptions { Acl = [new(Permissions.All, "ip", "127.0.0.1")] });
        await client.CreateAsync(
            "/a/container", default, new CreateOptions { Mode = CreateMode.Container, Acl = AclEntry.Open });
        var item = await AddItemAsync(client, "/a");
        var then = (await client.CreateAsync("/a/lock", default, CreateMode.Ephemeral)).Stat.Czxid;
        var (expected, _) = await shell.DoAsync($"export {path}");
        await client.DeleteAsync(item);

        // Only the files show the kind.
        const string Container = "/container\",\"data\":\"\"";
        expected = expected.Replace(Container, Container + ",\"kind\":\"container\"", StringComparison.Ordinal);
        Assert.Equal(expected, (await shell.DoAsync($"export {path} --at {then} --data {server.ConfigFile}")).Output);
    }

    [Fact]
    public async Task The_API_narrows_an_open_ACL_but_locks_a_named_user_out_only_on_request()
    {
        const string Ops = "ip:127.0.0.1:rwa", Both = $"{Ops},ip:192.0.2.1:r", Writer = $"{Ops},ip:192.0.2.1:w";
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write");
        using var api = new ApiPort(port) { User = $"digest super:{ServerProcess.SuperPassword}" };
        var shell = new InProcessShell(server.Address);
        (string Present, string Option, int Status, string Acl)[] cases =
        [
            ("world:anyone:cdrwa", "", 200, Ops), (Both, "", 400, Both), (Writer, "", 200, Writer),
            (Both, "keep", 200, Both), (Both, "replace", 200, Ops), (Both, "other", 400, Both),
        ];
        foreach (var (index, (present, option, status, acl)) in cases.Index())
        {
            await shell.DoAsync($"create /{index} old {present}");
            using var body = new StringContent(Line("new", Ops) + "}", Encoding.UTF8, "application/json");

            var answer = await api.SendTextAsync(
                HttpMethod.Post, $"import/{index}?existing=replace&acls={option}", body, status);

            var isKept = option == "" && acl != Ops;
            Assert.Equal(isKept, answer.Contains("would revoke permissions", StringComparison.Ordinal));
            var (exported, _) = await shell.DoAsync($"export /{index}");
            Assert.StartsWith(Line(status == 200 ? "new" : "old", acl), exported, StringComparison.Ordinal);
        }

        static string Line(string data, string acl) => $"{{\"path\":\"\",\"data\":\"{data}\",\"acl\":\"{acl}\"";
    }

    [Fact]
    public async Task The_consoles_undo_succeeds_although_the_writers_password_has_changed()
    {
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write");
        using var api = new ApiPort(port) { User = $"digest super:{ServerProcess.SuperPassword}" };
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CreateAsync("/a", "", WrittenBy("app:old"));
        await client.CommitAsync(new Transaction().Delete("/a").Create("/a", "mistake", WrittenBy("app:new")));
        var since = $"0x{(await client.GetAsync("/a")).Stat.Czxid:x}";

        await api.SendAsync(HttpMethod.Post, "restore/a", new { since, until = since });

        Assert.Empty((await client.GetAsync("/a")).Data);

        static CreateOptions WrittenBy(string id) =>
            new() { Acl = [new(Permissions.Read, "world", "anyone"), new(Permissions.All, "digest", id)] };
    }

    private static async Task<string> AddItemAsync(ZooKeeperClient client, string queue) =>
        (await client.CreateAsync($"{queue}/item-", default, CreateMode.PersistentSequential)).Path;
}
