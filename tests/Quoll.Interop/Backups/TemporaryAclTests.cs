using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Backups;

[Trait("server", "Quoll")]
public sealed class TemporaryAclTests
{
    private const string ReadOnlyTree = """
        {"path":"","data":"","acl":"world:anyone:r"}
        {"path":"/child","data":""}
        """;

    [Theory]
    [InlineData("digestAlg=SHA1", "--auth digest:ann:secret", "digest:quoll-temporary-", 0)]
    [InlineData("digestAlg=SHA-512", "", "digest:quoll-temporary-", 0)]
    [InlineData("enabled=false", "", "ip:127.0.0.1:cda", 1)]
    public async Task A_remaining_entry_is_named_and_fails_the_repeat_if_it_admits_somebody(
        string setting, string login, string entry, int code)
    {
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, $"DigestAuthenticationProvider.{setting}");
        var shell = new InProcessShell(server.Address) { Input = ReadOnlyTree };
        await shell.DoAsync($"import /whole {login}");

        var errors = await KillAtAsync(OpCode.Sync, shell, $"import /a {login}");
        var repeat = await shell.RunAsync("import /a --skip");

        Assert.Contains($"temporary ACL entry {entry}", errors, StringComparison.Ordinal);
        Assert.Contains($"/a has the ACL entry {entry}", repeat.Errors, StringComparison.Ordinal);
        Assert.Equal(code, repeat.Code);
        Assert.Equal(1, (await shell.RunAsync($"delete /whole/child {login}")).Code);
        Assert.Equal(1 - code, (await shell.RunAsync($"delete /a/child {login}")).Code);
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
    [InlineData("digest:ops:joQc6Pf17lF/rEAk/csEUS320b4=", 0)]
    [InlineData("ip:192.0.2.1", 0)]
    [InlineData("auth:", 1)]
    public async Task Only_an_added_entry_that_admits_the_caller_counts_as_remaining(string whom, int code)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new InProcessShell(server.Address) { Input = ReadOnlyTree.Split('\n')[0] };
        await shell.DoAsync($"create /a x world:anyone:r,{whom}:cda --auth digest:ann:secret");

        Assert.Equal(code, (await shell.RunAsync("import /a --skip --auth digest:ann:secret")).Code);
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
