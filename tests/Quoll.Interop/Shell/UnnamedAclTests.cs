using Quoll.Cli;
using Quoll.Client;
using Quoll.Interop.Backups;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>The ACLs that open znodes get when they are copied below a closed parent.</summary>
public sealed class UnnamedAclTests(RecipeServers servers)
{
    private const string Login = "--auth digest:ann:secret";
    private const string Closed = "ip:127.0.0.1:cdrwa";

    [Theory]
    [EachServer]
    public async Task Import_and_cp_close_an_open_subtree_but_mv_does_not(ServerKind kind)
    {
        var shell = await ShellAsync(kind, Closed);
        await shell.DoAsync("put /open/child secret");
        var import = shell with { Input = (await shell.DoAsync("export /open")).Output };

        await import.DoAsync($"import /prod/missing/imported {Login}");
        await shell.DoAsync($"create /prod/existing x {Closed}");
        await import.DoAsync($"import /prod/existing --skip {Login}");
        await shell.DoAsync($"cp -r /open /prod/copied {Login}");
        await shell.DoAsync($"mv /open /prod/moved {Login}");

        Assert.Equal(["/moved", "/moved/child"], await OpenBelowAsync(shell, "/prod"));
    }

    [Theory]
    [EachServer]
    public async Task An_open_znode_stays_open_if_the_source_has_an_ACL_for_it_or_above_it(ServerKind kind)
    {
        var shell = await ShellAsync(kind, Closed);
        var import = shell with
        {
            Input = Lines(("", null), ("/a", Closed), ("/a/b", null), ("/a/b/c", null), ("/a2", null),
                ("/named", "world:anyone:cdrwa"), ("/named/child", null), ("/z", null)),
        };

        await import.DoAsync($"import /prod/app {Login}");
        await shell.DoAsync($"cp -r /prod/app/a /prod/copy {Login}");
        await (shell with { Input = Lines(("/prod/public", null), ("", Closed)) }).DoAsync($"import / {Login}");

        Assert.Equal(
            ["/app/a/b", "/app/a/b/c", "/app/named", "/app/named/child", "/copy/b", "/copy/b/c", "/public"],
            await OpenBelowAsync(shell, "/prod"));
    }

    [Theory]
    [EachServer]
    public async Task Without_a_login_the_parents_ACL_is_inherited_without_the_temporary_user(ServerKind kind)
    {
        var shell = await ShellAsync(kind, Closed);

        await (shell with { Input = Lines(("", null), ("/a", Closed), ("/a/b", Closed)) }).DoAsync("import /prod/app");

        Assert.Equal((await shell.DoAsync("getAcl /prod")).Output, (await shell.DoAsync("getAcl /prod/app")).Output);
        Assert.Empty(await OpenBelowAsync(shell, "/prod"));
    }

    [Theory]
    [EachServer]
    public async Task A_long_ACL_of_the_parent_counts_towards_the_size_of_a_transaction(ServerKind kind)
    {
        var readers = Enumerable.Range(0, 200).Select(number => $"ip:192.0.2.{number}:r");
        var shell = await ShellAsync(kind, string.Join(',', readers.Prepend(Closed)));
        var children = Enumerable.Range(0, 400).Select(number => ($"/{number}", default(string)));

        await (shell with { Input = Lines([("", null), .. children]) }).DoAsync($"import /prod/app {Login}");

        Assert.Equal("400", (await shell.DoAsync("getAllChildrenNumber /prod/app")).Output.Trim());
        Assert.Empty(await OpenBelowAsync(shell, "/prod"));
    }

    [Theory]
    [EachServer]
    public async Task Below_a_parent_that_forbids_deletes_the_counter_is_raised_too(ServerKind kind)
    {
        var shell = await ShellAsync(kind, "ip:127.0.0.1:crw");
        var import = shell with { Input = """{"path":"","data":"kept","sequenceCounter":5}""" };

        await import.DoAsync($"import /prod/app {Login}");

        var (export, _) = await shell.DoAsync("export /prod/app");
        Assert.Matches("""^{"path":"","data":"kept","acl":"ip:127.0.0.1:crw",.*"sequenceCounter":5""", export);
    }

    [Theory]
    [EachServer]
    public async Task A_parents_ACL_that_cannot_be_copied_is_explained_as_by_put(ServerKind kind)
    {
        var shell = await ShellAsync(kind, "ip:127.0.0.1:cdrw,digest:bob:yd8HjsFKAqvrZU/C2PBu0lrZrpk=:cdrwa");
        var import = shell with { Input = Lines(("", null), ("/child", null)) };

        var (code, _, errors) = await import.RunAsync($"import /prod/app {Login}");

        Assert.Equal(1, code);
        Assert.Contains("gets the ACL of its parent", errors);
        Assert.Contains("Nothing was written.", errors);
    }

    private static string Lines(params (string Path, string? Acl)[] znodes) => string.Join('\n', znodes.Select(
        znode => znode.Acl is null
            ? $$"""{"path":"{{znode.Path}}","data":""}"""
            : $$"""{"path":"{{znode.Path}}","data":"","acl":"{{znode.Acl}}"}"""));

    private static async Task<List<string>> OpenBelowAsync(InProcessShell shell, string root)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(shell.Address);
        return await Subtree.WalkAsync(client, root, SubtreeParts.Acl, CancellationToken.None)
            .Where(znode => znode.Acl.SequenceEqual(AclEntry.Open))
            .Select(znode => znode.Path[root.Length..]).ToListAsync();
    }

    private async Task<InProcessShell> ShellAsync(ServerKind kind, string aclOfProd)
    {
        var root = await servers.CreateRootAsync(kind, "unnamed-acl");
        var shell = new InProcessShell((await servers.ServerAsync(kind)).Address + root);
        await shell.DoAsync($"create /prod x {aclOfProd}");
        return shell;
    }
}
