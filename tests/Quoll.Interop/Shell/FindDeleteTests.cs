using System.Text;
using System.Text.Json.Nodes;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Interop.Backups;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Shell;

/// <summary><c>find --delete</c> deletes only what still matches, and no error advises deleting more.</summary>
public sealed class FindDeleteTests(RecipeServers servers) : IAsyncDisposable
{
    private const string Command = "find /t --name old* --delete --timeout 60s";

    private readonly RequestHooks _hooks = new();
    private ZooKeeperClient _client = null!;
    private InProcessShell _direct = null!;
    private InProcessShell _hooked = null!;

    [Theory]
    [InlineData("find --older 7d --delete", "needs a path")]
    [InlineData("find /t --delete", "needs a condition")]
    [InlineData("find /t --larger -100 --delete", "cannot be negative")]
    [InlineData("find /t --name * --owner any --delete", "cannot be combined with --owner")]
    public async Task It_needs_a_path_and_a_condition_and_refuses_an_owner(string line, string message)
    {
        await OpenAsync(ServerKind.Quoll, "/t/old");

        var (code, _, errors) = await _direct.RunAsync(line);

        Assert.Equal(2, code);
        Assert.Contains(message, errors);
        Assert.Equal(["/t/old"], await RemainingAsync());
    }

    [Theory]
    [EachServer]
    public async Task It_spares_the_start_and_ephemerals_and_the_ancestors_of_all_that_stay(ServerKind kind)
    {
        await OpenAsync(kind, "/t/old1/old/old", "/t/old2/old/new", "/t/old2/old2", "/t/old3", "/t/new/old");
        await _client.CreateAsync("/t/old3/old-lock", "", CreateMode.Ephemeral);

        var (output, errors) = await _hooked.DoAsync(Command);

        Assert.Equal("Deleted 5 znodes.\n", output);
        Assert.StartsWith("Sparing 4 matches:", errors);
        Assert.Equal(
            ["/t/new", "/t/old2", "/t/old2/old", "/t/old2/old/new", "/t/old3", "/t/old3/old-lock"],
            await RemainingAsync());

        // It syncs, finishes the walk, checks, and needs one transaction for parents and children.
        Assert.Equal(
            [OpCode.Sync, OpCode.GetChildren2, OpCode.Sync, OpCode.Exists, OpCode.Multi],
            _hooks.Sent.Where((request, at) => at == 0 || request != _hooks.Sent.ElementAt(at - 1)).Take(5));
        Assert.DoesNotContain(OpCode.Delete, _hooks.Sent);

        Assert.Equal("Deleted 0 znodes.\n", (await _direct.DoAsync("find /t/new --name new --delete")).Output);
        Assert.Contains("/t/new", await RemainingAsync());
    }

    [Theory]
    [EachServer]
    public async Task The_znodes_of_the_server_stay_although_they_are_old(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        var shell = new InProcessShell(server.Address);
        await shell.DoAsync("create -p /app/zookeeper");
        await shell.DoAsync("setquota -n 5 /app");
        var before = (await shell.DoAsync("ls -R /zookeeper")).Output;
        Assert.Contains("/zookeeper/quota\n", (await shell.DoAsync("find / --older 7d")).Output);

        await AssertDeletedAsync("0 znodes", server.Address, "/ --older 7d");
        await AssertDeletedAsync("0 znodes", server.Address, "/zookeeper/quota --name *");
        await AssertDeletedAsync("0 znodes", $"{server.Address}/zookeeper", "/ --name *");
        await AssertDeletedAsync("1 znode", $"{server.Address}/app", "/ --name *");
        await AssertDeletedAsync("1 znode", server.Address, "/ --name *");

        Assert.Equal(before, (await shell.DoAsync("ls -R /zookeeper")).Output);

        static async Task AssertDeletedAsync(string count, string address, string words) => Assert.Equal(
            $"Deleted {count}.\n", (await new InProcessShell(address).DoAsync($"find {words} --delete")).Output);
    }

    [Theory]
    [EachServer]
    public async Task An_unreadable_znode_stays_with_its_parent_and_gives_exit_code_1(ServerKind kind)
    {
        await OpenAsync(kind, "/t/old1/old-secret", "/t/old2");
        await _client.SetAclAsync("/t/old1/old-secret", [new(Permissions.Admin, "world", "anyone")]);

        var (code, output, errors) = await _direct.RunAsync(Command);

        Assert.Equal((1, "Deleted 1 znode.\n"), (code, output));
        Assert.StartsWith("Insufficient permission : /t/old1/old-secret", errors);
        await _client.SyncAsync();
        Assert.Equal(["old1"], (await _client.GetChildrenAsync("/t")).Names);
        Assert.Equal(["old-secret"], (await _client.GetChildrenAsync("/t/old1")).Names);
    }

    [Theory]
    [EachServer]
    public async Task A_refused_delete_gives_exit_code_1_and_the_others_are_done(ServerKind kind)
    {
        await OpenAsync(kind, "/t/old1", "/t/old2/old", "/t/old3/old");
        await _client.SetAclAsync("/t/old2", AclEntry.ReadOnly);

        var (code, output, errors) = await _direct.RunAsync(Command);

        Assert.Equal((1, "Deleted 3 znodes. Skipped 0 changed, 0 vanished, and 1 not empty.\n"), (code, output));
        Assert.StartsWith("Insufficient permission : /t/old2/old\nYou may not delete 1 znode.", errors);
        Assert.Equal(["/t/old2", "/t/old2/old"], await RemainingAsync());
    }

    // The requests are the start of the first check, and the transaction that follows it.
    [Theory]
    [InlineData(ServerKind.Quoll, OpCode.Sync, 2)]
    [InlineData(ServerKind.Quoll, OpCode.Multi, 1)]
    [InlineData(ServerKind.Apache, OpCode.Sync, 2, Traits = ["server", "Apache"])]
    [InlineData(ServerKind.Apache, OpCode.Multi, 1, Traits = ["server", "Apache"])]
    public async Task What_has_changed_since_the_walk_is_skipped_and_counted(
        ServerKind kind, OpCode request, int number)
    {
        await OpenAsync(kind, "/t/old", "/t/old-acl", "/t/old-again", "/t/old-gone", "/t/old-parent", "/t/old-queue");
        await _client.CreateAsync("/t/old/old-set");
        await _client.CreateAsync("/t/old/old-unchanged");
        _hooks.Before(request, number, async () =>
        {
            await _client.SetAsync("/t/old/old-set", "new");
            await _client.SetAclAsync("/t/old-acl", AclEntry.ReadOnly);
            await _client.DeleteAsync("/t/old-again");
            Assert.Equal(0, (await _client.CreateAsync("/t/old-again")).Stat.Version);
            await _client.DeleteAsync("/t/old-gone");
            await _client.CreateAsync("/t/old-parent/old");
            await _client.CommitAsync(new Transaction().Create("/t/old-queue/task").Delete("/t/old-queue/task"));
        });

        var (output, _) = await _hooked.DoAsync(Command);

        Assert.Equal("Deleted 1 znode. Skipped 4 changed, 1 vanished, and 2 not empty.\n", output);
        Assert.Equal(
            [
                "/t/old", "/t/old-acl", "/t/old-again", "/t/old-parent", "/t/old-parent/old", "/t/old-queue",
                "/t/old/old-set",
            ],
            await RemainingAsync());
    }

    [Theory]
    [EachServer]
    public async Task The_single_deletes_after_a_failed_transaction_keep_their_versions(ServerKind kind)
    {
        await OpenAsync(kind, "/t/old1", "/t/old2", "/t/old3", "/t/old4", "/t/old5");
        _hooks.Before(OpCode.Multi, 1, () => _client.DeleteAsync("/t/old1").AsTask());
        _hooks.Before(OpCode.Delete, 1, () => _client.CommitAsync(
            new Transaction().Set("/t/old2", default).Delete("/t/old3").Create("/t/old4/new")).AsTask());

        var (output, _) = await _hooked.DoAsync($"{Command} -o json");

        Assert.Equal(
            """{"planned":5,"spared":0,"deleted":1,"changed":1,"vanished":2,"notEmpty":1,"refused":0,"unknown":0}""",
            output.TrimEnd());
        Assert.Equal(["/t/old2", "/t/old4", "/t/old4/new"], await RemainingAsync());
    }

    [Theory]
    [EachServer]
    public async Task It_stops_after_a_lost_reply_and_a_second_run_finishes(ServerKind kind)
    {
        await OpenAsync(kind);
        await CreateChildrenAsync(Enumerable.Range(0, 1200).Select(i => $"old{i}"));
        _hooks.LoseReplyTo(OpCode.Multi);

        var (code, output, errors) = await _hooked.RunAsync(Command);

        Assert.Equal((6, "Deleted 0 znodes.\n"), (code, output));
        Assert.StartsWith("A reply was lost, so 1000 further znodes may have been deleted.", errors);
        Assert.Equal("Deleted 200 znodes.\n", (await _direct.DoAsync(Command)).Output);
    }

    [Theory]
    [EachServer]
    public async Task Beside_a_writer_it_spares_all_that_no_longer_match(ServerKind kind)
    {
        const int Count = 3000;
        await OpenAsync(kind);
        await CreateChildrenAsync(Enumerable.Range(0, Count).Select(i => $"{i}"), data: "done");
        var kept = new HashSet<string>();

        // The writer changes some znodes before each step of the command, and so also just before its deletes.
        var next = 0;
        foreach (var request in (OpCode[])[OpCode.Sync, OpCode.Multi])
        {
            for (var number = 1; number <= 8; number++)
                _hooks.Before(request, number, () => WriteAsync(10));
        }

        var deleting = _hooked.DoAsync("find /t --larger 0 --delete --timeout 60s -o json");
        while (!deleting.IsCompleted && next < Count / 2)
            await WriteAsync(1);

        var counts = JsonNode.Parse((await deleting).Output)!;
        Assert.Equal(kept.Order(StringComparer.Ordinal), await RemainingAsync());
        Assert.InRange((int)counts["deleted"]!, Count / 4, Count - 1);
        Assert.InRange((int)counts["changed"]!, 1, Count);
        Assert.InRange((int)counts["notEmpty"]!, 1, Count);

        async Task WriteAsync(int times)
        {
            for (var time = 0; time < times; time++)
            {
                var step = Interlocked.Increment(ref next);
                var path = $"/t/{step * 997 % Count}";
                Keep((await _client.CreateAsync($"/t/new{step}")).Path);
                try
                {
                    if (step % 2 == 0)
                        await _client.SetAsync(path, "");
                    else
                        Keep((await _client.CreateAsync($"{path}/new")).Path);
                    Keep(path);
                }
                catch (NoNodeException)
                {
                    // The command was faster.
                }
            }
        }

        void Keep(string path)
        {
            lock (kept)
                kept.Add(path);
        }
    }

    [Fact]
    public async Task The_question_has_the_count_and_warns_of_znodes_whose_children_come_and_go()
    {
        await OpenAsync(ServerKind.Quoll, "/t/leaf", "/t/parent/leaf", "/t/queue/task");
        await _client.DeleteAsync("/t/queue/task");
        string[] words = ["find", "/t", "--name", "*", "--delete"];

        var (code, printed) = await new QuollShell(_direct.Address).RunAsync(words);
        Assert.Equal(2, code);
        Assert.StartsWith("This includes 1 znode whose children come and go, such as /t/queue.", printed[0]);
        Assert.StartsWith("Delete 4 znodes below /t? Cannot prompt", printed[1]);

        using var terminal = new Terminal(200, 30, ServerCommand.QuollProgram, "shell", "--server", _direct.Address);
        await terminal.UntilEndsWithAsync("]");
        await AnswerAsync("n", "Nothing was done.");
        Assert.Equal(4, (await RemainingAsync()).Length);
        await AnswerAsync("y", $"--server {_direct.Address.Split('/')[0]}");
        Assert.Empty(await RemainingAsync());

        async Task AnswerAsync(string answer, string result)
        {
            terminal.Type(string.Join(' ', words));
            terminal.Press("Enter");
            await terminal.UntilEndsWithAsync("Delete 4 znodes below /t? [y/N]");
            terminal.Press(answer, "Enter");
            await terminal.UntilPromptFollowsAsync(result);
        }
    }

    [Theory]
    [EachServer]
    public async Task A_list_of_children_may_be_longer_than_the_limit_of_Java(ServerKind kind)
    {
        await OpenAsync(kind);
        await CreateChildrenAsync(Enumerable.Range(0, 30).Select(i => $"{i}{new string('x', 50_000)}"), batch: 10);

        Assert.Equal("Deleted 30 znodes.\n", (await _direct.DoAsync("find /t --name * --delete")).Output);
        Assert.Empty(await RemainingAsync());
    }

    [Theory]
    [EachServer]
    public async Task A_list_of_children_over_64_MiB_ends_the_command_before_it_deletes(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CreateAsync("/old");
        await client.CreateAsync("/wide");
        for (var i = 0; i < 68; i++)
            await client.CreateAsync($"/wide/{i}{new string('x', 1_000_000)}");

        var shell = new InProcessShell(server.Address);
        var (code, _, errors) = await shell.RunAsync("find / --name old --delete --timeout 60s");

        Assert.Equal(1, code);
        Assert.Contains("the client's MaxResponse is 67108864", errors);
        Assert.NotNull(await client.ExistsAsync("/old"));
    }

    [Fact]
    public async Task The_errors_of_delete_and_deleteall_do_not_advise_deleting_more()
    {
        await OpenAsync(ServerKind.Quoll, "/t/old");
        await _direct.DoAsync("sync /");
        _hooks.Before(OpCode.Multi, 1, () => _client.CreateAsync("/t/new").AsTask());

        await AssertFailsAsync("delete /t", "Node not empty: /t", "Other clients may still need its children.");
        await AssertFailsAsync("delete -v 1 /t/old", "version No is not valid", "read it again before you delete it.");
        await AssertFailsAsync("deleteall -b 5 /t", "Node not empty: /t", "so the subtree is still in use.");
        Assert.Equal(["/t/new"], await RemainingAsync());

        async Task AssertFailsAsync(string line, string error, string advice)
        {
            var (code, _, errors) = await _hooked.RunAsync(line);
            Assert.Equal(1, code);
            Assert.StartsWith(error, errors);
            Assert.Contains(advice, errors);
            Assert.DoesNotMatch("deleteall |omit", errors[errors.IndexOf('\n', StringComparison.Ordinal)..]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _hooks.DisposeAsync();
        if (_client is not null)
            await _client.DisposeAsync();
    }

    // The test's client chooses any server, so a command must sync to see what that client has written.
    private async Task OpenAsync(ServerKind kind, params string[] paths)
    {
        var (root, server) = (await servers.CreateRootAsync(kind, "find"), await servers.ServerAsync(kind));
        (_direct, _hooked) = (new(server.Address + root), new(_hooks.To(server.Address) + root));
        _client = await servers.ConnectAsync(kind, root);
        await _client.SyncAsync();
        foreach (var path in paths.Prepend("/t"))
            await _client.CreateAsync(path, "", new CreateOptions { CreatesParents = true });
    }

    private async Task CreateChildrenAsync(IEnumerable<string> names, string data = "", int batch = 1000)
    {
        var bytes = Encoding.UTF8.GetBytes(data);
        foreach (var some in names.Chunk(batch))
        {
            var creates = some.Aggregate(new Transaction(), (all, name) => all.Create($"/t/{name}", bytes));
            await _client.CommitAsync(creates);
        }
    }

    private async Task<string[]> RemainingAsync()
    {
        await _client.SyncAsync();
        var walk = Subtree.WalkAsync(_client, "/t", SubtreeParts.None, CancellationToken.None);
        return await walk.Skip(1).Select(znode => znode.Path).Order(StringComparer.Ordinal).ToArrayAsync();
    }
}
