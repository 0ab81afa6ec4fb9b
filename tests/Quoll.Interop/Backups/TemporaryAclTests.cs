using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Backups;

[Trait("server", "Quoll")]
public sealed class TemporaryAclTests
{
    private const string AsAnn = "--auth digest:ann:secret";
    private const string ReadOnlyTree = """
        {"path":"","data":"","acl":"world:anyone:r"}
        {"path":"/child","data":""}
        """;

    [Theory]
    [InlineData("digestAlg=SHA1", "digest:quoll-temporary-", 0)]
    [InlineData("digestAlg=SHA-512", "digest:quoll-temporary-", 0)]
    [InlineData("enabled=false", "ip:127.0.0.1:cda", 1)]
    public async Task A_remaining_entry_is_named_and_fails_the_repeat_if_it_admits_somebody(
        string setting, string entry, int code)
    {
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, $"DigestAuthenticationProvider.{setting}");
        var shell = new InProcessShell(server.Address) { Input = ReadOnlyTree };
        await shell.DoAsync("import /whole");

        var errors = await KillAtAsync(OpCode.Sync, shell, "import /a");
        var repeat = await shell.RunAsync("import /a --skip");

        Assert.Contains($"temporary ACL entry {entry}", errors, StringComparison.Ordinal);
        Assert.Contains($"/a has the ACL entry {entry}", repeat.Errors, StringComparison.Ordinal);
        Assert.Equal(code, repeat.Code);
        Assert.Equal(1, (await shell.RunAsync("delete /whole/child")).Code);
        Assert.Equal(1 - code, (await shell.RunAsync("delete /a/child")).Code);
    }

    [Fact]
    public async Task Without_room_for_a_second_session_the_command_uses_its_own_and_says_so()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "maxClientCnxns=1");
        var shell = new InProcessShell(server.Address) { Input = ReadOnlyTree };

        var (_, errors) = await shell.DoAsync("import /a");

        Assert.Contains("ip:127.0.0.1 gets the admin permission", errors, StringComparison.Ordinal);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        Assert.NotNull(await client.ExistsAsync("/a/child"));
        Assert.Single((await client.GetAclAsync("/a")).Entries);
    }

    [Theory]
    [InlineData("cda")]
    [InlineData("cdwa")]
    public async Task An_administrators_new_password_is_not_taken_for_a_remaining_entry(string permissions)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new InProcessShell(server.Address);
        await shell.DoAsync($"create /old x world:anyone:r,auth::{permissions} --auth digest:ann:old");
        await shell.DoAsync($"create /new x world:anyone:r,auth::{permissions} --auth digest:ann:new");
        var (file, _) = await shell.DoAsync("export /old --auth digest:ann:old");

        var (_, errors) = await (shell with { Input = file }).DoAsync("import /new --skip --auth digest:ann:new");

        Assert.DoesNotContain("interrupted", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("digest:ops:joQc6Pf17lF/rEAk/csEUS320b4=:cda", false, 0)]
    [InlineData("ip:192.0.2.1:cda", false, 0)]
    [InlineData("auth::cda", true, 0)]
    [InlineData("ip:127.0.0.1:cdwa", true, 0)]
    [InlineData("ip:127.0.0.1:cda", true, 1)]
    [InlineData("world:anyone:cda", true, 1)]
    public async Task Only_an_added_entry_that_admits_the_caller_counts_as_remaining(string entry, bool warns, int code)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new InProcessShell(server.Address) { Input = ReadOnlyTree.Split('\n')[0] };
        await shell.DoAsync($"create /a x world:anyone:r,{entry} {AsAnn}");

        var run = await shell.RunAsync($"import /a --skip {AsAnn}");

        Assert.Equal((warns, code), (run.Errors.Contains("interrupted", StringComparison.Ordinal), run.Code));
    }

    [Theory]
    [InlineData("")]
    [InlineData("inheritAcls=/a")]
    public async Task Only_the_login_of_a_killed_import_can_complete_it(string setting)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, setting);
        var shell = new InProcessShell(server.Address) { Input = ReadOnlyTree };
        await KillAtAsync(OpCode.Sync, shell, $"import /a {AsAnn}");

        Assert.Equal(1, (await shell.RunAsync("delete /a/child")).Code);
        await shell.DoAsync($"delete /a/child {AsAnn}");
        await shell.DoAsync($"import /a --skip {AsAnn}");
        await shell.DoAsync($"import /a --overwrite {AsAnn}");

        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        foreach (var path in (string[])["/a", "/a/child"])
            Assert.Equal("world", Assert.Single((await client.GetAclAsync(path)).Entries).Scheme);
    }

    [Theory]
    [InlineData("world:anyone:r", 0)]
    [InlineData("world:anyone:r,ip:192.0.2.1:cdrwa", 1)]
    public async Task A_killed_undo_does_not_admit_its_login_to_the_znodes_of_others(string acl, int code)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new InProcessShell(server.Address);
        await shell.DoAsync("create -p /a/child x");
        await shell.DoAsync($"setAcl /a {acl}");
        await shell.DoAsync($"deleteall /a --auth digest:super:{ServerProcess.SuperPassword}");

        await KillAtAsync(OpCode.SetAcl, shell, $"undelete /a --data {server.DataDirectory} {AsAnn}");

        await shell.DoAsync("get /a/child");
        Assert.Equal(code, (await shell.RunAsync($"delete /a/child {AsAnn}")).Code);
    }

    [Theory]
    [InlineData("")]
    [InlineData(AsAnn)]
    public async Task Temporary_entries_do_not_make_a_move_too_large(string login)
    {
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "DigestAuthenticationProvider.digestAlg=SHA-512");
        var records = Enumerable.Range(0, 450).Select(number => $$"""
            {"path":"/p{{number}}","data":"","acl":"ip:127.0.0.1:cdrwa"}
            {"path":"/p{{number}}/c","data":"{{new string('x', 1600)}}"}
            """);
        var input = string.Join('\n', records.Prepend("""{"path":"","data":""}"""));
        var shell = new InProcessShell(server.Address) { Input = input };
        await shell.DoAsync("import /a");
        var (before, _) = await shell.DoAsync("export /a");

        await shell.DoAsync($"mv /a /b {login}");

        Assert.Equal(before, (await shell.DoAsync("export /b")).Output);
    }

    [Fact]
    public async Task The_scheme_auth_in_a_file_allows_the_importer_but_not_its_former_password()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        const string Record = """{"path":"","data":"","acl":"auth::cdrwa,world:anyone:r,ip:127.0.0.1:wa"}""";
        var shell = new InProcessShell(server.Address) { Input = Record };
        await shell.DoAsync($"import /a {AsAnn}");

        await shell.DoAsync($"import /a --overwrite {AsAnn}");
        var (code, _, errors) = await shell.RunAsync("import /a --overwrite --auth digest:ann:new");

        Assert.Equal(1, code);
        Assert.Contains("digest:ann:x:cdrwa can still change /a", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_existing_znode_keeps_an_administrator_if_the_command_is_killed()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        const string Record = """{"path":"","data":"new","acl":"ip:127.0.0.1:r"}""";
        var shell = new InProcessShell(server.Address) { Input = Record };
        await shell.DoAsync("create /a old");

        await KillAtAsync(OpCode.SetData, shell, "import /a --overwrite");
        await shell.DoAsync("import /a --overwrite");

        Assert.StartsWith(Record[..^1], (await shell.DoAsync("export /a")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_znode_that_another_client_has_created_first_keeps_its_ACL()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new InProcessShell(server.Address)
        {
            Input = """
                {"path":"/a","data":""}
                {"path":"/b","data":"","acl":"world:anyone:r"}
                {"path":"/b/child","data":""}
                """,
            AfterPlan = async () => await client.CreateAsync("/b"),
        };

        Assert.Equal(1, (await shell.RunAsync("import /")).Code);
        Assert.Equal(AclEntry.Open, (await client.GetAclAsync("/b")).Entries);
    }

    [Fact]
    public async Task The_prompts_logins_apply_and_the_random_user_stays_neither_in_its_session_nor_in_an_ACL()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        using var home = new TempDirectory();
        var tree = ReadOnlyTree.Replace("world:anyone:r", "auth::r", StringComparison.Ordinal);
        await File.WriteAllTextAsync(home.File("tree"), tree, TestContext.Current.CancellationToken);

        var printed = await new QuollShell(server.Address).ScriptAsync(
            "addauth digest ann:secret", "create /a x auth::cdrwa", "create /a/b x auth::cdrwa", "create /a/b/c",
            "cp -r /a/b /a/copy", "diff /a/b /a/copy", $"import /i -f {home.File("tree")}", "getAcl /i", "whoami");

        Assert.DoesNotContain("quoll-temporary-", string.Concat(printed), StringComparison.Ordinal);
    }

    // Returns the command's errors.
    private static async Task<string> KillAtAsync(OpCode request, InProcessShell shell, string line)
    {
        Action? kill = null;
        await using var relays = new RelaySet
        {
            OpenStream = socket => new FrameStream(socket, OnRequest, (_, frame) => frame),
        };
        kill = relays.Cut;
        var (code, _, errors) = await (shell with { Address = relays.To(shell.Address) }).RunAsync(line);
        Assert.Equal(6, code);
        return errors;

        bool OnRequest(OpCode kind)
        {
            if (kind == request)
                kill!();
            return false;
        }
    }
}
