using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>Features of the shell that zkCli does not have.</summary>
public sealed class ShellCommandTests(RecipeServers servers)
{
    [Theory]
    [EachServer]
    public async Task Subtrees_are_drawn_found_measured_copied_and_moved(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.DoAsync("create", "-p", "/app/eu/one", "12345");
        await shell.DoAsync("create", "/app/eu/two", "1234567890");
        await shell.DoAsync("create", "/app/us");

        Assert.Equal(["/app", "├── eu", "│   ├── one", "│   └── two", "└── us"], await shell.DoAsync("tree", "/app"));
        Assert.Equal(["/app", "├── eu", "└── us"], await shell.DoAsync("tree", "/app", "--depth", "1"));
        Assert.Equal(["/app/eu/two"], await shell.DoAsync("find", "/app", "--larger", "5"));
        Assert.Equal(["/app/eu/one", "/app/eu/two"], await shell.DoAsync("find", "/app", "--newer", "1:00:00", "--larger", "0"));
        Assert.Equal(["/app/eu/two"], await shell.DoAsync("find", "--name", "t?o"));
        Assert.Empty(await shell.DoAsync("find", "/app", "--older", "1:00:00"));
        Assert.Equal("          15 bytes         5 znodes  /app", (await shell.DoAsync("du", "/app"))[0]);

        await shell.DoAsync("cp", "-r", "/app", "/copy");
        Assert.Empty(await shell.DoAsync("diff", "/app", "/copy"));
        await shell.DoAsync("set", "/copy/eu/one", "other");
        await shell.DoAsync("create", "/copy/more");
        var (code, differences) = await shell.RunAsync("diff", "/app", "/copy");
        Assert.Equal(1, code);
        Assert.Equal(["~ /app/eu/one: data (5 and 5 bytes)", "+ /copy/more"], differences);
        Assert.Equal(["5 znodes were moved"], await shell.DoAsync("mv", "/app", "/moved"));
        Assert.Equal(1, (await shell.RunAsync("get", "/app")).Code);
        Assert.Equal(["12345"], await shell.DoAsync("get", "/moved/eu/one"));

        // The command requires a confirmation, and there is no terminal to ask for it.
        Assert.Equal(2, (await shell.RunAsync("deleteall", "/moved")).Code);
        await shell.DoAsync("deleteall", "--yes", "/moved");
        Assert.Equal(1, (await shell.RunAsync("ls", "/moved")).Code);
    }

    [Theory]
    [EachServer]
    public async Task Only_missing_parents_need_a_permission_and_the_root_is_one_of_them(ServerKind kind)
    {
        var shell = new QuollShell($"{(await OpenAsync(kind)).Address}/new");
        await shell.DoAsync("create", "-p", "/shared/own", "", "world:anyone:c");
        await shell.DoAsync("setAcl", "/shared", "world:anyone:r");

        await shell.DoAsync("create", "-p", "/shared/own/a/b", "kept");

        Assert.Equal(["kept"], await shell.DoAsync("get", "/shared/own/a/b"));
    }

    [Theory]
    [EachServer]
    public async Task Deleteall_splits_paths_that_exceed_one_request_also_with_a_chroot(ServerKind kind)
    {
        var (address, name) = ((await OpenAsync(kind)).Address, new string('n', 20_000));
        await using var client = await ZooKeeperClient.ConnectAsync(address);
        await client.CreateAsync($"/{name}");
        foreach (var (server, path) in new[] { (address, $"/{name}/old"), ($"{address}/{name}", "/old") })
        {
            await client.CreateAsync($"/{name}/old");
            await Task.WhenAll(Enumerable.Range(0, 60).Select(n => client.CreateAsync($"/{name}/old/{n}").AsTask()));

            await new QuollShell(server).DoAsync("deleteall", "--yes", path);
            await client.SyncAsync();

            Assert.Null(await client.ExistsAsync($"/{name}/old"));
        }
    }

    [Theory]
    [EachServer]
    public async Task Deleteall_repeats_a_refused_transaction_up_to_the_znode_that_it_may_not_delete(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.DoAsync("create", "-p", "/old/a/kept");
        await shell.DoAsync("create", "/old/b");
        await shell.DoAsync("setAcl", "/old/a", "world:anyone:r");

        Assert.NotEqual(0, (await shell.RunAsync("deleteall", "--yes", "/old")).Code);

        Assert.Equal(["[a]"], await shell.DoAsync("ls", "/old"));
    }

    [Fact]
    public async Task A_refused_deleteall_keeps_the_quotas()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new QuollShell(server.Address);
        await shell.DoAsync("create", "/app");
        await shell.DoAsync("setquota", "-N", "5", "/app");
        var quota = await shell.DoAsync("listquota", "/app");

        Assert.Equal(1, (await shell.RunAsync("deleteall", "--yes", "/zookeeper")).Code);
        Assert.Equal(1, (await shell.RunAsync("deleteall", "--yes", "/zookeeper/quota")).Code);

        Assert.Equal(quota, await shell.DoAsync("listquota", "/app"));
    }

    [Theory]
    [EachServer]
    public async Task An_import_restores_what_was_exported(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        using var directory = new TempDirectory();
        var file = Path.Combine(directory.Path, "app.jsonl");
        await shell.DoAsync("create", "-p", "/app/text", "grüße \"and\" lines");
        await shell.DoAsync("create", "--bytes", "hex", "/app/bytes", "00ff80");
        await shell.DoAsync("create", "/app/shut", "x", "world:anyone:r");
        await shell.DoAsync("create", "/app/empty");

        Assert.Equal([$"5 znodes were written to {file}"], await shell.DoAsync("export", "/app", "-f", file));
        Assert.Equal(
            ["The missing parent /other will be created, as by put.", "5 znodes were read"],
            await shell.DoAsync("import", "/other/place", "-f", file));
        Assert.Empty(await shell.DoAsync("diff", "/app", "/other/place"));
        Assert.Equal(["00ff80"], await shell.DoAsync("get", "--bytes", "hex", "/other/place/bytes"));

        // Blank lines, as an editor leaves them, are no znodes.
        await File.AppendAllTextAsync(file, "\n  \n", TestContext.Current.CancellationToken);
        Assert.Equal(["5 znodes were read"], await shell.DoAsync("import", "/edited", "-f", file));

        // A second import requires an option for znodes that exist.
        Assert.Equal(1, (await shell.RunAsync("import", "/other/place", "-f", file)).Code);
        await shell.DoAsync("import", "/other/place", "--skip", "-f", file);
        await File.WriteAllTextAsync(file, "{\"path\":\"/x\"}\n", TestContext.Current.CancellationToken);
        var (code, printed) = await shell.RunAsync("import", "/third", "-f", file);
        Assert.Equal(1, code);
        Assert.StartsWith("Line 1 is not in the export format", printed[0]);

        // A failed export leaves the previous file unchanged, and no other file behind.
        Assert.Equal(1, (await shell.RunAsync("export", "/nope", "-f", file)).Code);
        Assert.Equal(["{\"path\":\"/x\"}"], await File.ReadAllLinesAsync(file, TestContext.Current.CancellationToken));
        Assert.Equal([file], Directory.GetFiles(directory.Path));
        Assert.Equal(1, (await shell.RunAsync("export", "/app", "-f", Path.Combine(directory.Path, "nowhere", "file"))).Code);
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("elect")]
    public async Task Ancestors_below_the_chosen_paths_are_containers(string command)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "znode.container.checkIntervalMs=50");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);

        Assert.Equal(2, await RunAsync("jobs"));
        Assert.Equal(0, await RunAsync("/orders,/jobs"));

        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), "/jobs is empty",
            async () => (await client.GetChildrenAsync("/jobs")).Names is []);

        async Task<int> RunAsync(string paths)
        {
            using var program = ClientProgram.Start(
                ServerCommand.QuollProgram, command, "--server", server.Address, "--containers-below", paths,
                "/jobs/7/lock", "--", "true");
            return await program.EndAsync();
        }
    }

    [Theory]
    [EachServer]
    public async Task A_program_runs_under_a_lock_and_is_stopped_when_that_is_lost(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        var (code, printed) = await shell.RunAsync("lock", "/locks/a", "--", "sh", "-c", "echo token $QUOLL_FENCING_TOKEN; exit 7");
        Assert.Equal(7, code);
        Assert.Matches("^token [0-9]+$", printed[0]);

        using var holder = shell.Start("lock", "/locks/b", "--", "sh", "-c", "echo held; exec sleep 1000");
        await holder.ExpectAsync("held");
        (code, printed) = await shell.RunAsync("lock", "/locks/b", "--wait", "0", "--", "true");
        Assert.Equal(1, code);
        Assert.Equal(["Timed out waiting for the lock /locks/b."], printed);
        var place = (await shell.DoAsync("ls", "/locks/b"))[0].Trim('[', ']');
        await shell.DoAsync("delete", $"/locks/b/{place}");
        await holder.ExpectAsync(line => line.EndsWith(", so sh was stopped.", StringComparison.Ordinal));
        Assert.Equal(1, await holder.EndAsync());
        Assert.Equal(["leads"], await shell.DoAsync("elect", "/leaders/a", "--", "echo", "leads"));
    }

    [Theory]
    [EachServer]
    public async Task A_leader_that_loses_its_place_becomes_a_candidate_again(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        using var candidate = shell.Start("elect", "/leaders/b", "--", "sh", "-c", "echo leads; exec sleep 1000");
        await candidate.ExpectAsync("leads");
        var place = (await shell.DoAsync("ls", "/leaders/b"))[0].Trim('[', ']');
        await shell.DoAsync("delete", $"/leaders/b/{place}");
        await candidate.ExpectAsync(line => line.EndsWith(", so sh was stopped.", StringComparison.Ordinal));
        await candidate.ExpectAsync("leads");
        candidate.Interrupt();
        Assert.Equal(143, await candidate.EndAsync());
        Assert.Equal(["[]"], await shell.DoAsync("ls", "/leaders/b"));
    }

    [Theory]
    [EachServer]
    public async Task Two_clusters_are_compared(ServerKind kind)
    {
        var (shell, other) = (await OpenAsync(kind), await OpenAsync(kind == ServerKind.Quoll ? ServerKind.Apache : ServerKind.Quoll));
        foreach (var each in (QuollShell[])[shell, other])
            await each.DoAsync("create", "-p", "/app/config", "on");
        Assert.Empty(await shell.DoAsync("diff", "/app", "/app", "--other", other.Address));
        await other.DoAsync("create", "/app/more");
        await other.DoAsync("setAcl", "/app/config", "world:anyone:r");
        var (code, differences) = await shell.RunAsync("diff", "/", "/", "--other", other.Address);
        Assert.Equal(1, code);
        Assert.Equal(["~ /app/config: ACL", "+ /app/more"], differences);
        await shell.DoAsync("deleteall", "--yes", "/");
        Assert.Equal(["[]"], await shell.DoAsync("ls", "/"));
    }

    [Theory]
    [EachServer]
    public async Task Events_are_printed_after_a_reply_and_by_addWatch_until_it_is_interrupted(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.DoAsync("create", "/w", "1");
        using var stream = shell.Start("addWatch", "/w");
        using var once = shell.Start("get", "-w", "/w");
        await stream.ExpectAsync("Watching /w; press Ctrl+C to stop.");
        await once.ExpectAsync("1");
        await shell.DoAsync("set", "/w", "2");
        await once.ExpectAsync(line => line.StartsWith(
            "WATCHER:: WatchedEvent state:SyncConnected type:NodeDataChanged path:/w", StringComparison.Ordinal));
        Assert.Equal(0, await once.EndAsync());
        await shell.DoAsync("create", "/w/child");
        await stream.ExpectAsync(line => line.Contains("type:NodeCreated path:/w/child", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Errors_name_the_request_and_the_server_and_have_exit_codes()
    {
        var nowhere = new QuollShell("127.0.0.1:1");
        var (code, printed) = await nowhere.RunAsync("get", "/x", "--timeout", "1");
        Assert.Equal(6, code);
        Assert.Contains("127.0.0.1:1", printed[0], StringComparison.Ordinal);
        Assert.Contains("status", printed[^1], StringComparison.Ordinal);
        (code, printed) = await nowhere.RunAsync("status");
        Assert.Equal(1, code);
        Assert.Single(printed, line => line.Contains("no answer: Connection refused", StringComparison.Ordinal));
        Assert.Equal(2, (await nowhere.RunAsync("get")).Code);
        Assert.Equal(2, (await nowhere.RunAsync("get", "/x", "--auth", "nobody")).Code);
        Assert.Equal(2, (await nowhere.RunAsync("get", "/x", "--server", "a:b:c")).Code);

        var shell = await OpenAsync(ServerKind.Quoll);
        await shell.DoAsync("create", "/h", "no call for help");
        Assert.Equal(["no call for help"], await shell.DoAsync("get", "/h"));
        (code, printed) = await shell.RunAsync("get", "/missing");
        Assert.Equal(1, code);
        Assert.Matches(@"^Node does not exist: /missing \(asked 127\.0\.0\.1:\d+, chroot /.+\)$", printed[0]);
        var table = await shell.DoAsync("status");
        Assert.StartsWith("Serving", table[0], StringComparison.Ordinal);
        Assert.Single(table, line => line.Contains(" leader ", StringComparison.Ordinal));
        Assert.Equal(2, table.Count(line => line.Contains(" follower ", StringComparison.Ordinal)));
    }

    [Theory]
    [EachServer]
    public async Task An_edit_is_refused_if_another_client_has_changed_the_data(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.DoAsync("create", "/edited", "on");
        Assert.Equal(["/edited was set."], await shell.EditAsync("/edited", "sed -i s/on/off/"));
        Assert.Equal(["Nothing was changed."], await shell.EditAsync("/edited", "true"));
        Assert.Equal(["off"], await shell.DoAsync("get", "/edited"));
        var answer = await shell.EditAsync("/edited", "false");
        Assert.Equal(["false exited with code 1: nothing was changed."], answer);

        Assert.Matches("^Cannot start the editor 'not-there'", (await shell.EditAsync("/edited", "not-there"))[0]);
    }

    [Theory]
    [EachServer]
    public async Task An_edit_that_cannot_be_written_is_kept_in_a_file(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.DoAsync("create", "/edited", "on");

        // The editor also changes the znode, as another client.
        var answer = await shell.EditAsync("/edited", $"sh -c '{ServerCommand.QuollProgram} set /edited theirs; echo ours > $0'");
        Assert.Equal("Another client has changed /edited meanwhile, so your edit was not applied.", answer[1]);
        Assert.Equal(["ours"], TakeKept(answer[0]));
        Assert.Equal(["theirs"], await shell.DoAsync("get", "/edited"));

        answer = await shell.EditAsync("/edited", $"sh -c '{ServerCommand.QuollProgram} delete /edited; echo ours > $0'");
        Assert.StartsWith("Node does not exist: /edited ", answer[1]);
        Assert.Equal(["ours"], TakeKept(answer[0]));

        static string[] TakeKept(string line)
        {
            Assert.Matches("^Your edited data is saved in /.+[.]$", line);
            var file = line.Split(' ')[^1].TrimEnd('.');
            var kept = File.ReadAllLines(file);
            Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
            return kept;
        }
    }

    [Theory]
    [EachServer]
    public async Task An_edit_adds_no_line_end_and_binary_data_needs_an_option(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.DoAsync("create", "/edited", "on");
        await shell.EditAsync("/edited", "sh -c 'echo off > $0'");
        Assert.Equal(["b2Zm"], await shell.DoAsync("get", "-b", "/edited"));

        await shell.DoAsync("create", "--bytes", "hex", "/binary", "fe00ff");
        Assert.Equal(["/binary is not text: edit it with --bytes hex or base64."], await shell.EditAsync("/binary", "true"));
        Assert.Equal(["/binary was set."], await shell.EditAsync("/binary", "sh -c 'echo fe01 > $0'", "--bytes", "hex"));
        Assert.Equal(["fe01"], await shell.DoAsync("get", "--bytes", "hex", "/binary"));
    }

    [Theory]
    [EachServer]
    public async Task A_transaction_is_executed_as_a_whole_or_not_at_all_and_ACLs_are_enforced(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        Assert.Equal(["2 operations were carried out"], await shell.DoAsync("multi", "create /m one", "set /m 'two words'"));
        Assert.Equal(["two words"], await shell.DoAsync("get", "/m"));
        var (code, printed) = await shell.RunAsync("multi", "create /n", "check /nope");
        Assert.Equal(1, code);
        Assert.StartsWith("Nothing was done: operation 2 was refused (NoNode)", printed[0]);
        Assert.Equal(1, (await shell.RunAsync("get", "/n")).Code);

        await shell.DoAsync("create", "--auth", "digest:user:password", "/mine", "x", "auth::cdrwa");
        Assert.StartsWith("Insufficient permission : /mine", (await shell.RunAsync("get", "/mine")).Printed[0]);
        Assert.Equal(["x"], await shell.DoAsync("get", "--auth", "digest:user:password", "/mine"));
        await shell.DoAsync("setAcl", "-R", "/mine", "world:anyone:r", "--auth", "digest:user:password");
        Assert.Equal(["x"], await shell.DoAsync("get", "/mine"));
    }

    [Theory]
    [EachServer]
    public async Task Data_is_stored_as_it_is_given(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        using var directory = new TempDirectory();
        var (given, got) = (Path.Combine(directory.Path, "given"), Path.Combine(directory.Path, "got"));
        await File.WriteAllBytesAsync(given, [0x00, 0xff, 0x10, 0xfe], TestContext.Current.CancellationToken);

        // Data that begins with @ does not name a file, even if there is one of that name.
        await shell.DoAsync("create", "/at", $"@{given}");
        Assert.Equal([$"@{given}"], await shell.DoAsync("get", "/at"));

        await shell.DoAsync("create", "/binary", "--file", given);
        await shell.GetToFileAsync("/binary", got);
        Assert.Equal("00ff10fe", Convert.ToHexStringLower(await File.ReadAllBytesAsync(got, TestContext.Current.CancellationToken)));
    }

    [Theory]
    [EachServer]
    public async Task Walks_name_a_protected_znode_and_continue(ServerKind kind)
    {
        var shell = await OpenAsync(kind);
        await shell.ScriptAsync("create /a", "create /a/secret x world:anyone:w", "create /solr");
        await shell.DoAsync("create", "/solr/a__lock__0000000002");

        foreach (var command in new[] { "du", "find", "tree", "locks" })
        {
            var (code, printed) = await shell.RunAsync(command);
            Assert.Equal(1, code);
            Assert.Contains("Insufficient permission : /a/secret", printed);
            Assert.Contains(printed, line => line.Contains("solr", StringComparison.Ordinal));
        }

        Assert.EndsWith("/a/secret (partial)", (await shell.RunAsync("du", "/a")).Printed[^1]);
        Assert.DoesNotContain("/a/secret", (await shell.RunAsync("find", "--older", "1d")).Printed);
        Assert.Equal(["/", "├── a", "└── solr"], await shell.DoAsync("tree", "--depth", "1"));
    }

    [Fact]
    public async Task Du_finds_a_deep_leak_of_empty_znodes_and_tree_lists_it_by_number()
    {
        var shell = await OpenAsync(ServerKind.Quoll);
        var leak = Enumerable.Range(0, 200).Select(number => $"create -p -s /app/eu/queue/{999 - number}-");
        await shell.ScriptAsync([.. leak, $"create /large {new string('x', 1025)}"]);

        Assert.Equal(["/app/eu/queue", "/large"], (await shell.DoAsync("du", "--top", "2")).Select(line => line[37..]));
        Assert.Equal("├── 999-0000000000", (await shell.DoAsync("tree", "/app/eu/queue"))[1]);
        Assert.Equal(["/large"], await shell.DoAsync("find", "--larger", "1k"));
    }

    [Fact]
    public async Task Paths_are_relative_after_cd()
    {
        var shell = await OpenAsync(ServerKind.Quoll);

        var printed = await shell.ScriptAsync(
            "create /app", "cd app/", "multi 'create a'", "cp a ../b", "ls", "pwd", "cd", "ls");

        Assert.Equal(["[a]", "/app", "[app, b]"], printed[^3..]);
    }

    [Fact]
    public async Task Edit_warns_only_when_it_breaks_valid_JSON()
    {
        var shell = await OpenAsync(ServerKind.Quoll);
        await shell.DoAsync("create", "/json", "[1]");

        Assert.Equal(["/json was set."], await shell.EditAsync("/json", "sed -i s/1/2/"));
        Assert.Equal(
            ["Warning: the data is no longer valid JSON (line 1, byte 2).", "/json was set."],
            await shell.EditAsync("/json", "sed -i s/2/x/"));
        Assert.Equal(["/json was set."], await shell.EditAsync("/json", "sed -i s/x/y/"));
    }

    private async Task<QuollShell> OpenAsync(ServerKind kind) =>
        new(await servers.AddressesAsync(kind) + await servers.CreateRootAsync(kind, "shell"));
}
