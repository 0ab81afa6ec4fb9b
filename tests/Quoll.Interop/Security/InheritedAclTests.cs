using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Backups;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Security;

/// <summary>The key <c>inheritAcls</c> in ensembles, and with the tools.</summary>
public sealed class InheritedAclTests
{
    private const string Key = "inheritAcls=/app";
    private const StringComparison Ordinal = StringComparison.Ordinal;
    private static readonly AclEntry Owner = new(Permissions.All, "ip", "127.0.0.0/8");
    private static readonly AclEntry Readers = new(Permissions.Read, "world", "anyone");
    private static readonly CreateOptions Closed = new() { Acl = [Owner] };

    [Fact]
    [Keys("inheritAcls")]
    public async Task Clients_of_all_members_inherit_and_doctor_fails_until_the_voters_agree()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(2) with { Observers = [ServerKind.Quoll], NamesClientPorts = true });
        var leader = await ensemble.LeaderAsync();
        var shell = new QuollShell(leader.Address);
        await ReloadAsync(leader, Key);
        await shell.ScriptAsync("create /app x ip:127.0.0.0/8:cdrwa", "setAcl / ip:127.0.0.0/8:cdrwa");
        foreach (var server in ensemble.Servers)
        {
            await using var client = await ZooKeeperClient.ConnectAsync($"{server.Address}/app");
            var created = await client.CreateAsync("/lock-", default, CreateMode.EphemeralSequential);
            Assert.Equal([Owner], (await client.GetAclAsync(created.Path)).Entries);
        }

        await AssertSaysAsync(shell, "doctor", 1, "voters have different values of inheritAcls");
        await ReloadAsync(ensemble.Servers.First(server => server != leader), Key);
        await AssertSaysAsync(shell, "doctor", 0, "/app has a restricted ACL", "warning  An observer has a different");
        await ReloadAsync(ensemble.Servers[2], Key);
        Assert.DoesNotMatch("(in|different) inheritAcls", string.Join('\n', await shell.DoAsync("doctor")));
    }

    [Fact]
    public async Task Turning_the_key_on_and_off_under_creates_refuses_none_and_leaves_none_open()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        var clients = await Task.WhenAll(ensemble.Servers.Select(LogInAsync));
        await clients[0].CreateAsync("/app", "", Closed);
        using var done = new CancellationTokenSource();
        var writers = Task.WhenAll(clients.SelectMany(client => (Task[])[WriteAsync(client), WriteAsync(client)]));

        foreach (var setting in (string[])[Key, "inheritAcls=", Key, "inheritAcls=/other"])
        {
            foreach (var server in ensemble.Servers)
                await ReloadAsync(server, setting);
        }

        await done.CancelAsync();
        await writers;
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));

        async Task WriteAsync(ZooKeeperClient client)
        {
            while (!done.IsCancellationRequested)
            {
                var created = await client.CreateAsync("/app/n-", default, CreateMode.PersistentSequential);
                Assert.Equal([Owner], (await client.GetAclAsync(created.Path)).Entries);
            }
        }
    }

    [Fact]
    public async Task A_client_below_a_hidden_acl_notices_that_the_key_was_turned_on()
    {
        await using var server = await StartAsync();
        await new InProcessShell(server.Address)
            .DoAsync("create /app x ip:127.0.0.0/8:cdrw,auth::a --auth digest:bo:pw");
        await using var client = await LogInAsync(server);
        await Assert.ThrowsAsync<NoAuthException>(() => client.CreateAsync("/app/a").AsTask());

        await ReloadAsync(server, Key);

        await client.CreateAsync("/app/a");
    }

    [Theory]
    [EachServer]
    public async Task Only_Quoll_lets_a_session_delete_its_ephemeral_znode_without_the_permission(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind, Key);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CreateAsync(
            "/app", "", new CreateOptions { Acl = [Owner with { Permissions = Permissions.Create }] });
        await client.CreateAsync("/app/lock", default, CreateMode.Ephemeral);

        var failure = await Record.ExceptionAsync(() => client.DeleteAsync("/app/lock").AsTask());

        Assert.Equal(kind == ServerKind.Quoll ? null : typeof(NoAuthException), failure?.GetType());
    }

    [Fact]
    public async Task Under_Apaches_leader_a_client_copies_the_acl_itself()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Quoll, ServerKind.Apache) { Settings = [Key], Leader = 2 });
        await using var client = await LogInAsync(ensemble.Servers[0]);
        await client.CreateAsync("/app", "", Closed);

        await client.CreateAsync("/app/a");

        Assert.Equal([Owner], (await client.GetAclAsync("/app/a")).Entries);
    }

    [Fact]
    public async Task Doctor_reports_a_missing_reload_an_open_ancestor_and_an_unreadable_acl()
    {
        await using var server = await StartAsync();
        var shell = new QuollShell(server.Address);
        await shell.ScriptAsync("create /apps", "create /apps/a x ip:10.0.0.1:cdrwa", "setAcl / ip:127.0.0.0/8:cdrwa");
        await File.AppendAllLinesAsync(
            server.ConfigFile, ["", "inheritAcls=/apps/a", "inheritAcls.refuseOpening=true"]);
        await AssertSaysAsync(shell, $"doctor {server.ConfigFile}", 0, "warning  inheritAcls=/apps/a is configured");

        await ReloadAsync(server);
        await AssertSaysAsync(shell, "doctor", 1, "may change /apps.", "setAcl /apps world:anyone:r,");
        await shell.DoAsync("setAcl", "/apps", "world:anyone:r");
        var findings = (await shell.DoAsync("doctor", "-o", "json", PatientQuestions.Option))
            .Select(line => JsonElement.Parse(line))
            .Select(finding => (Code: $"{finding.GetProperty("code")}", What: $"{finding.GetProperty("what")}"))
            .ToList();
        Assert.Contains(findings, each => each.What.StartsWith("Not checked: whether /apps/a", Ordinal));
        Assert.All(findings, each => Assert.True(each.Code is "ok" or "not-checked" || MachineLoad.Causes(each.Code)));

        // A report with a warning has no summary.
        Assert.Equal(
            !findings.Exists(each => MachineLoad.Causes(each.Code)),
            findings.Exists(each => each.What.Contains("not everything could be", Ordinal)));
    }

    [Fact]
    public async Task Doctor_notes_a_refused_request_for_the_key_and_does_not_ask_Apaches_server()
    {
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(ServerKind.Apache, ServerKind.Quoll)
        {
            Settings = ["enforce.auth.enabled=true", "enforce.auth.schemes=digest"],
        });

        var (_, lines) = await new QuollShell(ensemble.Addresses).RunAsync("doctor");

        var note = Assert.Single(lines, line => line.Contains("inheritAcls", Ordinal));
        Assert.StartsWith($"ok       Not checked: inheritAcls on {ensemble.Servers[1].Address}", note, Ordinal);
    }

    [Fact]
    public async Task Data_is_not_written_if_the_replacement_of_its_acl_has_more_readers()
    {
        await using var server = await StartAsync(Key);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new QuollShell(server.Address);
        const string Inbox = "world:anyone:c,ip:127.0.0.0/8:cdrwa";
        await shell.ScriptAsync(
            "create /app x world:anyone:r,ip:127.0.0.0/8:cdrwa", "create /app/own x ip:127.0.0.0/8:cdrwa",
            "create /app/old x", $"create /in secret {Inbox}", "create /empty", $"setAcl /empty {Inbox}",
            "create /public x ip:0.0.0.0/0:cdrwa,ip:127.0.0.0/8:cdrwa");
        var undo = $"restore {server.ConfigFile} --subtree /in --into /app/old --overwrite --yes";

        foreach (var command in (string[])["cp /in /app/new", "mv /in /app/new", undo])
            await AssertSaysAsync(shell, command, 1, "would expose its data", "Nothing was written");

        await shell.ScriptAsync("cp /in /app/own/in", "cp /empty /app/empty", "cp /public /app/public");
        Assert.Equal([Owner], (await client.GetAclAsync("/app/own/in")).Entries);
        var (export, _) = await new InProcessShell(server.Address).DoAsync("export /in");
        var importer = new InProcessShell(server.Address) { Input = export };
        await AssertNotesAsync(importer, "import /app/old --overwrite --acls keep", "may grant read access");
        Assert.Equal([Readers, Owner], (await client.GetAclAsync("/app/old")).Entries);
    }

    [Theory]
    [InlineData("world:anyone:r", "digest"), InlineData("world:anyone:r,ip:127.0.0.0/8:cdrwa", "ip")]
    public async Task A_copy_to_the_top_level_is_not_readable_by_everybody(string root, string scheme)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var (shell, login) = (new QuollShell(server.Address), $"super:{ServerProcess.SuperPassword}");
        await shell.ScriptAsync("create /old x", "create /old/a y", $"setAcl / {root}");
        await ReloadAsync(server, "inheritAcls=/");

        await shell.DoAsync("cp", "-r", "/old", "/new", "--auth", $"digest:{login}");

        foreach (var path in (string[])["/new", "/new/a"])
        {
            var acl = string.Concat(await shell.DoAsync("getAcl", path, "--auth", $"digest:{login}"));
            Assert.Matches($"^'{scheme},'[^']*$", acl);
        }
    }

    [Fact]
    public async Task A_frozen_parent_that_is_open_in_the_source_gets_no_temporary_entry_and_no_children()
    {
        await using var server = await StartAsync(Key);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new QuollShell(server.Address);
        await shell.ScriptAsync("create /app x ip:127.0.0.0/8:ra", "create /old x", "create /old/a");

        var undo = $"restore {server.ConfigFile} --subtree /old --into /app --yes";
        await AssertSaysAsync(shell, undo, 1, "Insufficient permission");

        var stat = (await client.GetAclAsync("/app")).Stat;
        Assert.Equal((0, 0), (stat.Aversion, stat.NumChildren));
    }

    [Fact]
    public async Task A_client_of_Apaches_follower_inherits_but_doctor_fails()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Apache, ServerKind.Quoll) { Settings = [Key], Leader = 2 });
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Servers[0].Address);
        await client.CommitAsync(new Transaction().Create("/app", default, Closed).Create("/app/a"));

        Assert.Equal([Owner], (await client.GetAclAsync("/app/a")).Entries);
        await AssertSaysAsync(new(ensemble.Addresses), "doctor", 1, $"not set on {ensemble.Servers[0].Address}");
    }

    [Fact]
    public async Task The_entry_of_a_monitor_survives_the_snapshots_of_both_kinds_of_server()
    {
        const string Monitor = "monitor:qU9XAL0p87ppmZJmAEz+foYonw0=";
        AclEntry[] acl = [Readers, new(Permissions.Read, "digest", Monitor), Owner];
        await using var server = await StartAsync("initialRootPermissions=cdrw", "snapCount=4");
        await new QuollShell(server.Address).DoAsync(
            "setAcl", "/zookeeper", $"world:anyone:r,digest:{Monitor}:r,ip:127.0.0.0/8:cdrwa",
            "--auth", $"digest:super:{ServerProcess.SuperPassword}");

        foreach (var next in (ServerKind[])[ServerKind.Quoll, ServerKind.Apache, ServerKind.Quoll])
        {
            var before = Snapshots();
            await new QuollShell(server.Address).ScriptAsync([.. Enumerable.Repeat("create -s /n", 20)]);
            await server.UntilAsync("it has a new snapshot", () => Snapshots().Except(before).Any());
            await server.HandOverToAsync(next);

            await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
            Assert.Equal(acl, (await client.GetAclAsync("/zookeeper")).Entries);
        }

        string[] Snapshots() => Directory.GetFiles(server.VersionDirectory, "snapshot.*");
    }

    [Fact]
    public async Task Doctor_finds_open_znodes_and_missing_roots()
    {
        await using var server = await StartAsync();
        var shell = new QuollShell(server.Address);
        await shell.ScriptAsync("create /app", "create /zookeeper/inheritAcls", "setAcl / ip:127.0.0.0/8:cdrwa");
        var replay = $"doctor {server.ConfigFile} --replay";
        await AssertSaysAsync(
            shell, replay, 0, "1 znode can be changed by anybody despite having a parent with a restricted ACL: /app.");

        await shell.DoAsync("setAcl", "/", "world:anyone:cdrwa");
        await ReloadAsync(server, "inheritAcls=/app,/gone");
        await AssertSaysAsync(shell, "doctor", 1, "may change /.", "setAcl -R /app", "quoll create /gone");
        await AssertSaysAsync(shell, "cp /app /gone", 1, "First create it", "Nothing was written");
        await AssertSaysAsync(
            shell, "cp /zookeeper/quota /app/a", 1, "First restrict the ACL of /app", "Nothing was written");
        await AssertSaysAsync(shell, "create /app/a", 1, "Acl is not valid", "inheritAcls");
        await server.UntilSaidAsync("First give /app an ACL");
    }

    // Without digests, the temporary entries name the writer itself.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_way_to_copy_inherits_says_so_and_opens_nothing_when_repeated(bool hasDigests)
    {
        await using var server = await StartAsync(Key, $"DigestAuthenticationProvider.enabled={hasDigests}");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CommitAsync(new Transaction().Create("/app", default, Closed)
            .Create("/old").Create("/old/a").Create("/old/a/item-0000000007").Create("/moved").Create("/moved/a")
            .Create("/old/fixed").Create("/old/fixed/b").Create("/old/fixed/b/c"));
        await client.SetAclAsync("/old/fixed", [Readers]);
        await client.SetAclAsync("/old/a", [Readers with { Permissions = Permissions.Read | Permissions.Write }]);
        var shell = new InProcessShell(server.Address);
        var (export, _) = await shell.DoAsync("export /old");
        var inApp = new InProcessShell($"{server.Address}/app") { Input = export };
        var undo = $"restore {server.ConfigFile} --subtree /old --into /app/undo --overwrite";

        await AssertNotesAsync(shell, "cp -r /old /app/cp", "3 new znodes get the ACL of a closed parent");
        await AssertNotesAsync(shell, "mv /moved /app/mv", "2 new znodes get");
        await AssertNotesAsync(shell, undo, "3 new znodes get");
        await AssertNotesAsync(shell, undo, "0 have changed");
        await AssertNotesAsync(inApp, "import /new/import", "/new will be created, as by put");
        await AssertNotesAsync(inApp, "import /new/import --overwrite --acls replace", "5 existing znodes keep");

        Assert.Equal([Owner], (await client.GetAclAsync("/app/mv/a")).Entries);
        foreach (var copy in (string[])["/app/cp", "/app/undo", "/app/new/import"])
        {
            foreach (var below in (string[])["", "/a", "/a/item-0000000007", "/fixed", "/fixed/b", "/fixed/b/c"])
            {
                var expected = below.StartsWith("/fixed", Ordinal) ? Readers : Owner;
                Assert.Equal([expected], (await client.GetAclAsync(copy + below)).Entries);
            }
        }
    }

    [Fact]
    public async Task A_writer_who_may_not_see_the_parents_hashes_can_copy()
    {
        await using var server = await StartAsync(Key);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var shell = new InProcessShell(server.Address);
        await shell.DoAsync("create /app x ip:127.0.0.0/8:cdrw,auth::cdrwa --auth digest:ann:pw");
        await client.CommitAsync(new Transaction().Create("/old").Create("/old/a"));

        await AssertNotesAsync(shell, "cp -r /old /app/cp", "2 new znodes get");

        await client.AddAuthAsync(Credential.Digest("ann", "pw"));
        Assert.Equal((await client.GetAclAsync("/app")).Entries, (await client.GetAclAsync("/app/cp/a")).Entries);
    }

    [Fact]
    public async Task The_API_inherits_when_it_creates_and_when_it_undoes_a_delete_from_before_the_key()
    {
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(
            "admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write");
        using var api = new ApiPort(port) { User = $"digest super:{ServerProcess.SuperPassword}" };
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var open = new CreateOptions { Acl = AclEntry.Open };
        await client.CommitAsync(
            new Transaction().Create("/app", default, Closed).Create("/app/a", default, open).Create("/app/a/b"));
        var since = $"0x{(await client.CreateAsync("/mark")).Stat.Czxid:x}";
        await client.CommitAsync(new Transaction().Delete("/app/a/b").Delete("/app/a"));
        await ReloadAsync(server, Key);
        var until = (await api.GetAsync($"difference?below=/app&since={since}")).GetProperty("until").GetString();

        var answer = await api.SendAsync(HttpMethod.Post, "restore/app", new { since, until });
        await api.SendAsync(HttpMethod.Post, "znodes/app/new", new { data = "" });

        var invalid = new { acl = (object[])[Entry("world", "anyone"), Entry("ip", "nowhere"), Entry("no", "x")] };
        var refusal = await api.SendAsync(HttpMethod.Put, "acls/app/new", invalid, 400);
        Assert.Contains("the entry ip:nowhere:r", refusal.GetRawText(), Ordinal);
        var childAcl = (await api.GetAsync("znodes/app")).GetProperty("childAcl");
        Assert.Equal(Owner.Id, Assert.Single(childAcl.EnumerateArray()).GetProperty("id").GetString());
        Assert.Contains("2 new znodes get", answer.GetRawText(), Ordinal);
        foreach (var path in (string[])["/app/a", "/app/a/b", "/app/new"])
            Assert.Equal([Owner], (await client.GetAclAsync(path)).Entries);

        static object Entry(string scheme, string id) => new { scheme, id, permissions = "r" };
    }

    [Theory]
    [InlineData("", "--subtree /", "/app/x", "inheritAcls=/")]
    [InlineData("", "--subtree /app --into /", "/x", "")]
    [InlineData("", "--subtree /app --into /closed/app --overwrite", "/closed/app/x", "")]
    [InlineData("/closed", "--subtree /app --into /app", "/closed/app/x", "")]
    public async Task A_restore_of_open_znodes_is_not_public_through_the_root_a_repeat_or_a_chroot(
        string chroot, string options, string path, string key)
    {
        await using var server = await StartAsync();
        await using var ann = await LogInAsync(server);
        await using var anybody = await ZooKeeperClient.ConnectAsync(server.Address);
        await ann.CommitAsync(new Transaction().Create("/app").Create("/app/x", "secret"u8.ToArray())
            .Create("/closed", default, new CreateOptions { Acl = AclEntry.Creator }));
        await ann.SetAclAsync("/", [.. AclEntry.Creator, Readers]);
        var moment = (await ann.SetAsync("/closed", "")).Mzxid;
        await ann.CommitAsync(new Transaction().Delete("/app/x").Delete("/app"));
        if (key != "")
            await ReloadAsync(server, key);

        for (var run = 0; run < 2; run++)
        {
            await new InProcessShell(server.Address + chroot)
                .DoAsync($"restore {server.ConfigFile} --at 0x{moment:x} {options} --auth digest:ann:pw");
            Assert.Equal("secret", (await ann.GetAsync(path)).Text);
            await Assert.ThrowsAsync<NoAuthException>(async () => await anybody.GetAsync(path));
        }
    }

    private static async Task<ZooKeeperClient> LogInAsync(ServerProcess server)
    {
        var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.AddAuthAsync(Credential.Digest("ann", "pw"));
        return client;
    }

    private static async Task AssertNotesAsync(InProcessShell shell, string command, string text)
    {
        var (_, errors) = await shell.DoAsync(command);
        Assert.Contains(text, errors, Ordinal);
    }

    private static async Task AssertSaysAsync(QuollShell shell, string command, int code, params string[] texts)
    {
        var (ended, lines) = await shell.RunAsync(command.Split(' '));
        var printed = string.Join('\n', lines);
        Assert.True(ended == code && texts.All(text => printed.Contains(text, Ordinal)), $"{ended}: {printed}");
    }
}
