using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Disk;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Admin;

/// <summary>Changes by the HTTP API, which the console offers.</summary>
[Trait("server", "Quoll")]
public sealed class ApiChangeTests : IAsyncLifetime
{
    private const string Super = $"digest super:{ServerProcess.SuperPassword}";

    // ann's password is "secret".
    private static readonly AclEntry[] OfAnn = [new(Permissions.All, "digest", "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=")];
    private readonly ApiPort _api;
    private readonly int _port = LoopbackPorts.Free();
    private ServerProcess _server = null!;
    private ZooKeeperClient _client = null!;

    public ApiChangeTests() => _api = new ApiPort(_port);

    public async ValueTask InitializeAsync()
    {
        _server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={_port}", "admin.console=write");
        _client = await ZooKeeperClient.ConnectAsync(_server.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        _api.Dispose();
    }

    [Fact]
    public async Task Nobody_overwrites_what_somebody_else_has_changed()
    {
        _api.User = Super;
        var created = await _api.SendAsync(HttpMethod.Post, "znodes/app", new { data = Base64("one") });
        Assert.Equal((0, "persistent"), (created.GetProperty("version").GetInt32(), created.GetProperty("kind").GetString()));
        Assert.Equal("changed", Code(await _api.SendAsync(HttpMethod.Post, "znodes/app", new { data = Base64("again") }, 409)));
        var set = await _api.SendAsync(HttpMethod.Put, "znodes/app", new { data = Base64("two"), version = 0 });
        Assert.Equal(1, set.GetProperty("version").GetInt32());

        var late = await _api.SendAsync(HttpMethod.Put, "znodes/app", new { data = Base64("three"), version = 0 }, 409);
        Assert.Equal(("changed", Base64("two")), (Code(late), late.GetProperty("znode").GetProperty("data").GetString()));
        Assert.Equal("two", Encoding.UTF8.GetString((await _client.GetAsync("/app")).Data));
        Assert.Equal("no-node", Code(await _api.SendAsync(HttpMethod.Post, "znodes/none/below", new { data = "" }, 404)));

        // As in every client, "auth" stands for whoever sends the request.
        var acl = new[] { new { scheme = "auth", id = "", permissions = "cdrwa" } };
        var own = await _api.SendAsync(HttpMethod.Post, "znodes/own", new { data = "", acl });
        Assert.StartsWith("super:", own.GetProperty("acl")[0].GetProperty("id").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subtree_is_deleted_unless_it_has_changed_since_it_was_counted()
    {
        _api.User = Super;
        await _client.CreateAsync("/old");
        for (var number = 0; number < 3; number++)
            await _client.CreateAsync($"/old/{number}");
        await _client.CreateAsync("/old/1/held", default, CreateMode.Ephemeral);

        var plan = await _api.GetAsync("delete-plan/old");
        Assert.Equal((5, 1), (plan.GetProperty("znodes").GetInt32(), plan.GetProperty("ephemerals").GetInt32()));
        await _client.CreateAsync("/old/new");
        var stale = await _api.SendAsync(HttpMethod.Delete, $"znodes/old?zxid={plan.GetProperty("zxid")}", null, 409);
        Assert.StartsWith("/old/new has changed", Text(stale), StringComparison.Ordinal);
        Assert.NotNull(await _client.ExistsAsync("/old/0"));
        plan = await _api.GetAsync("delete-plan/old");
        var deleted = await _api.SendAsync(HttpMethod.Delete, $"znodes/old?zxid={plan.GetProperty("zxid")}", null);
        Assert.Equal(6, deleted.GetProperty("deleted").GetInt32());
        Assert.Null(await _client.ExistsAsync("/old"));
    }

    // The server lists the znodes, and then opens a session to delete them. The hanging disk holds it at that point.
    [Fact]
    public async Task A_znode_that_vanishes_during_a_delete_is_a_conflict_and_not_a_missing_root()
    {
        using var files = new TempDirectory();
        var (port, fault) = (LoopbackPorts.Free(), files.File("fault"));
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, await DiskFailureTests.FaultsAsync(files, fault),
            "admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write");
        using var api = new ApiPort(port) { User = Super };
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.PutAsync("/old/a", "");

        // The delete begins with the last child, and needs a second transaction to reach the first.
        await client.CommitAsync(
            Enumerable.Range(1000, 1000).Aggregate(new Transaction(), (all, n) => all.Create($"/old/n{n}")));
        var plan = await api.GetAsync("delete-plan/old");

        await File.WriteAllTextAsync(fault, "sync-hangs");
        var answer = api.SendAsync(HttpMethod.Delete, $"znodes/old?zxid={plan.GetProperty("zxid")}", null, 409);
        await UntilOutstandingAsync(1);
        var vanishing = client.DeleteAsync("/old/a").AsTask();
        await UntilOutstandingAsync(2);
        File.Delete(fault);
        await vanishing;

        Assert.StartsWith("/old/a was deleted by another request", Text(await answer), StringComparison.Ordinal);

        Task UntilOutstandingAsync(int least) => Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), $"{least} outstanding requests",
            async () => Regex.IsMatch(await server.AskAsync("srvr"), $"Outstanding: [{least}-9]"), () => server.Output);
    }

    [Fact]
    public async Task Of_two_deletes_at_once_the_later_one_reports_no_conflict()
    {
        _api.User = Super;
        for (var round = 0; round < 20; round++)
        {
            await _client.PutAsync("/old/a", "");
            var path = $"znodes/old?zxid={(await _api.GetAsync("delete-plan/old")).GetProperty("zxid")}";

            var answers = await Task.WhenAll(
                _api.TrySendAsync(HttpMethod.Delete, path, null), _api.TrySendAsync(HttpMethod.Delete, path, null));

            // A delete that begins after the root is gone finds nothing to delete, and succeeds.
            Assert.Matches("^200 (200|404)$", string.Join(' ', answers.Select(answer => answer.Status).Order()));
            Assert.Null(await _client.ExistsAsync("/old"));
        }
    }

    [Fact]
    public async Task The_largest_value_is_written_and_a_larger_one_is_refused_with_the_limit()
    {
        const int Largest = 0xfffff - 24;
        _api.User = Super;
        await _client.CreateAsync("/big", "");
        await _api.SendAsync(HttpMethod.Put, "znodes/big", new { data = new byte[Largest] });

        var tooLarge = new { data = new byte[Largest + 1] };
        foreach (var (method, path) in new[] { (HttpMethod.Put, "znodes/big"), (HttpMethod.Post, "znodes/new") })
        {
            var refusal = Text(await _api.SendAsync(method, path, tooLarge, status: 400));
            Assert.Contains($"allows at most {Largest}", refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_import_below_an_ephemeral_znode_has_no_plan()
    {
        _api.User = Super;
        await _client.CreateAsync("/mine", default, new CreateOptions { Mode = CreateMode.Ephemeral });
        var line = new { path = "", data = "" };

        var refusal = await _api.SendAsync(HttpMethod.Post, "import/mine/a/b?existing=plan", line, status: 400);

        Assert.Equal("An ephemeral znode cannot have children: /mine.", Text(refusal));
    }

    [Fact]
    public async Task An_export_is_imported_somewhere_else()
    {
        _api.User = Super;
        await _client.CreateAsync("/app", "text"u8.ToArray());
        await _client.CreateAsync("/app/bytes", new byte[] { 0xff, 0 }, new CreateOptions { Acl = OfAnn });
        var lines = await _api.SendTextAsync(HttpMethod.Get, "export/app", content: null);
        var id = OfAnn[0].Id;
        var sum = JsonElement.Parse(lines.Split('\n')[1]).GetProperty("aclChecksum");
        var entry = $$"""{"scheme":"digest","id":"{{id}}","permissions":"cdrwa"}""";
        Assert.Equal(
            $$"""
            {"path":"","data":"text","sequenceCounter":1}
            {"path":"/bytes","base64":"/wA=","acl":"digest:{{id}}:cdrwa","entries":[{{entry}}],"aclChecksum":"{{sum}}"}

            """, lines);

        await _client.CreateAsync("/copy", "other"u8.ToArray());
        Assert.Equal((1, 1, 0, 0), await ImportAsync(lines, "plan"));
        Assert.Null(await _client.ExistsAsync("/copy/bytes"));
        Assert.Equal((1, 0, 0, 1), await ImportAsync(lines, "skip"));
        Assert.Equal((0, 1, 1, 0), await ImportAsync(lines, "replace"));
        Assert.Equal("text", Encoding.UTF8.GetString((await _client.GetAsync("/copy")).Data));
        Assert.StartsWith("ann:", (await _api.GetAsync("znodes/copy/bytes")).GetProperty("acl")[0].GetProperty("id").GetString());
        Assert.StartsWith(
            "Line 1 is not in the export format", await FaultOfImportAsync("what?"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_difference_that_was_seen_is_undone_with_the_callers_rights()
    {
        await _client.CreateAsync("/ann", "", new CreateOptions { Acl = OfAnn });
        await _client.CommitAsync(new Transaction().Create("/app", "good").Create("/app/gone", "kept", CreateMode.Container));
        await _client.CreateAsync("/app/lock", "", CreateMode.Ephemeral);
        await _client.CreateAsync("/other", "", new CreateOptions { Acl = [new(Permissions.All, "ip", "10.0.0.1")] });
        var since = $"0x{(await _client.SetAsync("/app", "wrong")).Mzxid:x}";
        await _client.CommitAsync(new Transaction().Delete("/app/gone").Delete("/app/lock").Create("/app/new").Delete("/other"));
        _api.User = "digest ann:secret";
        var until = await UntilAsync();
        await _client.SetAsync("/app", "unseen");

        await _api.SendAsync(HttpMethod.Post, "restore/app", new { since, until }, 409);
        await _api.SendAsync(HttpMethod.Post, "restore/other", new { since, until }, 403);
        await _api.SendAsync(HttpMethod.Post, "restore/app", new { since, until = await UntilAsync(), alone = true });
        Assert.Equal("good", (await _client.GetAsync("/app")).Text);
        Assert.Equal(["new"], (await _client.GetChildrenAsync("/app")).Names);
        await _api.SendAsync(HttpMethod.Post, "restore/app", new { since, until = await UntilAsync(), deletes = true });
        Assert.Equal(["gone"], (await _client.GetChildrenAsync("/app")).Names);
        Assert.Equal("container", (await _api.GetAsync("znodes/app/gone")).GetProperty("kind").GetString());

        async Task<string?> UntilAsync() => (await _api.GetAsync($"difference?below=/app&since={since}")).GetProperty("until").GetString();
    }

    [Fact]
    public async Task An_undo_needs_no_permission_on_an_ephemeral_znode_that_it_leaves_alone()
    {
        await _client.CreateAsync("/ann", "", new CreateOptions { Acl = OfAnn });
        await _client.CreateAsync("/app", "good");
        await _client.CreateAsync("/app/live", "a", CreateMode.Ephemeral);
        var since = $"0x{(await _client.SetAsync("/app", "wrong")).Mzxid:x}";
        var readOnly = new CreateOptions { Mode = CreateMode.Ephemeral, Acl = AclEntry.ReadOnly };
        await _client.CommitAsync(new Transaction().Delete("/app/live").Create("/app/live", "b"u8.ToArray(), readOnly));
        _api.User = "digest ann:secret";
        var until = (await _api.GetAsync($"difference?below=/app&since={since}")).GetProperty("until").GetString();

        await _api.SendAsync(HttpMethod.Post, "restore/app", new { since, until });

        Assert.Equal("good", (await _client.GetAsync("/app")).Text);
    }

    [Fact]
    public async Task An_undo_tells_null_from_empty_data()
    {
        await _client.CreateAsync("/app", default, new CreateOptions { IsDataNull = true });
        await _client.CreateAsync("/app/empty", "");
        var since = $"0x{(await _client.CreateAsync("/mark")).Stat.Czxid:x}";
        await _client.CommitAsync(new Transaction().Delete("/app/empty").Delete("/app"));
        _api.User = Super;
        var until = (await _api.GetAsync($"difference?below=/app&since={since}")).GetProperty("until").GetString();

        await _api.SendAsync(HttpMethod.Post, "restore/app", new { since, until });

        Assert.True((await _client.GetAsync("/app")).IsDataNull);
        Assert.False((await _client.GetAsync("/app/empty")).IsDataNull);
    }

    [Fact]
    public async Task Ending_a_session_deletes_what_it_held()
    {
        await using var other = await ZooKeeperClient.ConnectAsync(_server.Address);
        await other.CreateAsync("/held", default, CreateMode.Ephemeral);
        await _client.CreateAsync("/of-ann", default, new CreateOptions { Acl = OfAnn });
        var ended = other.Session!;

        _api.User = "digest ann:secret";
        Assert.Equal("no-auth", Code(await _api.SendAsync(HttpMethod.Delete, $"sessions/0x{ended.Id:x}", null, 403)));
        _api.User = Super;
        await _api.SendAsync(HttpMethod.Delete, $"sessions/0x{ended.Id:x}", null);
        Assert.Null(await _client.ExistsAsync("/held"));
        Assert.Equal("no-session", Code(await _api.SendAsync(HttpMethod.Delete, $"sessions/0x{ended.Id:x}", null, 404)));
    }

    [Fact]
    public async Task Only_a_known_user_who_has_turned_changes_on_can_make_them()
    {
        await _client.CreateAsync("/of-ann", default, new CreateOptions { Acl = OfAnn });
        object one = new { data = Base64("1") };
        Assert.Equal("unknown-user", Code(await _api.SendAsync(HttpMethod.Put, "znodes/of-ann", one, 403)));
        var wrong = await SignInAsync("ann", "wrong");
        Assert.False(wrong.GetProperty("isKnown").GetBoolean());
        Assert.Equal("unknown-user", Code(await _api.SendAsync(HttpMethod.Post, "writing", new { on = true }, 403)));

        Assert.True((await SignInAsync("ann", "secret")).GetProperty("isKnown").GetBoolean());
        Assert.Equal("writing-ended", Code(await _api.SendAsync(HttpMethod.Put, "znodes/of-ann", one, 403)));
        var until = (await _api.SendAsync(HttpMethod.Post, "writing", new { on = true })).GetProperty("until").GetInt64();
        Assert.InRange(until, DateTimeOffset.UtcNow.AddMinutes(14).ToUnixTimeMilliseconds(), long.MaxValue);
        await _api.SendAsync(HttpMethod.Put, "znodes/of-ann", one);
        await _api.SendAsync(HttpMethod.Post, "writing", new { on = false });
        await _api.SendAsync(HttpMethod.Put, "znodes/of-ann", one, 403);
        await _api.SendAsync(HttpMethod.Delete, "sign-in", null);
        Assert.Equal("signed-out", Code(await _api.GetAsync("znodes/of-ann", 401)));
    }

    [Fact]
    public async Task A_page_from_elsewhere_changes_nothing_even_with_a_password()
    {
        _api.User = Super;
        await _client.CreateAsync("/app");
        object one = new { data = Base64("1") };
        foreach (var (header, value) in new[] { ("Origin", "http://evil.example"), ("Sec-Fetch-Site", "cross-site") })
        {
            _api.Headers[header] = value;
            Assert.Equal("foreign-page", Code(await _api.SendAsync(HttpMethod.Put, "znodes/app", one, 403)));
            Assert.Equal("foreign-page", Code(await _api.GetAsync("znodes/app", 403)));
            _api.Headers.Remove(header);
        }

        using var form = new FormUrlEncodedContent([new("data", "x")]);
        await _api.SendTextAsync(HttpMethod.Post, "znodes/app/form", form, 415);
        _api.Headers["Host"] = "evil.example";
        await _api.SendTextAsync(HttpMethod.Put, "znodes/app", content: null, 421);
        _api.Headers.Clear();
        Assert.Equal(0, (await _client.ExistsAsync("/app"))!.Value.Version);
    }

    [Fact]
    public async Task Without_the_configuration_nothing_can_be_changed()
    {
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={port}");
        using var api = new ApiPort(port) { User = Super };
        Assert.Equal("writing-off", Code(await api.SendAsync(HttpMethod.Post, "znodes/app", new { data = "" }, 403)));
    }

    private async Task<JsonElement> SignInAsync(string user, string password)
    {
        _api.User = null;
        var answer = await _api.SendAsync(HttpMethod.Post, "sign-in", new { user, password });
        _api.User = $"token {answer.GetProperty("token")}";
        return answer;
    }

    private async Task<(int Created, int Replaced, int Same, int Skipped)> ImportAsync(string lines, string existing)
    {
        using var body = new StringContent(lines, Encoding.UTF8, "application/json");
        var answer = JsonElement.Parse(
            await _api.SendTextAsync(HttpMethod.Post, $"import/copy?existing={existing}", body));
        return (Number("created"), Number("replaced"), Number("same"), Number("skipped"));

        int Number(string name) => answer.GetProperty(name).GetInt32();
    }

    private async Task<string> FaultOfImportAsync(string lines)
    {
        using var body = new StringContent(lines, Encoding.UTF8, "application/json");
        return Text(JsonElement.Parse(
            await _api.SendTextAsync(HttpMethod.Post, "import/copy?existing=skip", body, 400)));
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static string? Code(JsonElement answer) => answer.GetProperty("error").GetProperty("code").GetString();

    private static string Text(JsonElement answer) => answer.GetProperty("error").GetProperty("text").GetString()!;
}
