using System.Text;
using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Admin;

/// <summary>All views of the past follow one rule for permissions, and omit nothing else.</summary>
public sealed class PastViewTests : IDisposable
{
    private static readonly AclLine Unreadable = new((int)(Permissions.All & ~Permissions.Read), "world", "anyone");
    private static readonly string[] Names = ["", "/a", "/ab", "/a/b", "/a/c", "/a/b/d", "/ab/e"];

    private readonly int _port = LoopbackPorts.Free();
    private readonly ApiPort _api;

    public PastViewTests() => _api = new ApiPort(_port);

    private string[] Settings =>
    [
        "admin.enableServer=true", $"admin.serverPort={_port}", "snapCount=50", "preAllocSize=64",
        "autopurge.purgeInterval=0",
    ];

    public void Dispose() => _api.Dispose();

    [Fact]
    [Trait("server", "Quoll")]
    public async Task Each_view_of_a_random_history_shows_what_was_readable_then_and_ever_since()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, Settings);
        await server.UntilPortsAreOpenAsync(_port);
        var resumes = new List<bool>();
        for (var seed = 0; seed < 60; seed++)
        {
            var (random, model, top) = (new Random(seed), new PastModel(), $"/seed{seed}");
            using var client = await RawClient.OpenAsync(server.Port);
            while (model.Changes.Count < 30)
                await ChangeAsync(client, model, top, random, setsAcls: seed % 3 > 0);
            foreach (var below in (string[])[top, $"{top}/a", $"{top}/a/b"])
            {
                var since = model.Changes[random.Next(model.Changes.Count)].Zxid;
                var named = model.Changes.FindAll(each =>
                    PastModel.IsWithin(each.Path, below) && model.ShowsName(each.Path, each.Moment, below));
                Assert.Equal(
                    named.Select(each => $"{each.Kind} {each.Path}"), await ListAsync(below, random.Next(1, 20)));
                Assert.Equal(
                    named.Where(each => each.Zxid >= since).Select(each => InFeed(model, each)),
                    await FeedAsync(below, since));
                await CheckDifferenceAsync(model, below, since);
                resumes.Add(await CheckResumeAsync(client, model, below, since));
            }
        }

        Assert.InRange(resumes.Count(isResumed => isResumed), 20, resumes.Count - 20);
    }

    [Fact]
    [Trait("server", "Quoll")]
    public async Task The_list_of_changes_marks_a_gap_in_the_logs_once_whatever_the_size_of_its_pages()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, Settings);
        await server.UntilPortsAreOpenAsync(_port);
        using var client = await RawClient.OpenAsync(server.Port);
        await client.DoAsync(Ask.Create("/app"));
        while (Directory.GetFiles(server.VersionDirectory, "log.*").Length < 6)
            await client.DoAsync(Ask.SetData("/app", "x"));
        Assert.DoesNotContain("gap ", await ListAsync("/app", limit: 100));

        File.Delete(Directory.GetFiles(server.VersionDirectory, "log.*")
            .OrderBy(file => Convert.ToInt64(Path.GetExtension(file)[1..], 16)).ElementAt(1));

        Assert.Single(await ListAsync("/app", limit: 100), "gap ");
        Assert.Single(await ListAsync("/app", limit: 1), "gap ");
    }

    [Theory]
    [EachServer]
    public Task Deletes_are_found_if_the_log_lists_no_ephemerals(ServerKind writer) =>
        CheckCloseAsync(writer, "closeSessionTxn.enabled=false", "digest.enabled=false");

    [Theory]
    [EachServer]
    public Task Deletes_are_not_repeated_if_the_log_lists_all_ephemerals(ServerKind writer) => CheckCloseAsync(writer);

    [Fact]
    [Trait("server", "Quoll")]
    public Task Deletes_are_found_if_the_ephemerals_exceed_a_transaction() =>
        CheckCloseAsync(ServerKind.Quoll, "jute.maxbuffer=4096");

    [Fact]
    [Trait("server", "Quoll")]
    public async Task The_list_says_so_if_the_files_do_not_name_the_ephemerals()
    {
        await using var server =
            await ServerProcess.StartAsync(ServerKind.Quoll, [.. Settings, "closeSessionTxn.enabled=false"]);
        await server.UntilPortsAreOpenAsync(_port);
        using var client = await RawClient.OpenAsync(server.Port);
        await client.DoAsync(Ask.Create("/held", "", CreateMode.Ephemeral));
        await client.EndSessionAsync();
        File.Delete(Path.Combine(server.VersionDirectory, "snapshot.0"));

        Assert.Matches("may be missing", $"{await _api.GetAsync("changes?below=/held")}");
        await _api.GetAsync("changes?before=0x3.x", 400);
    }

    private static async Task ChangeAsync(RawClient client, PastModel model, string top, Random random, bool setsAcls)
    {
        var (first, asks) = (model.Changes.Count, new List<Ask>());
        var isAcl = setsAcls && first > 0 && random.Next(3) == 0;
        for (var count = isAcl ? 1 : random.Next(1, 4); asks.Count < count;)
        {
            var (tree, path) = (model.Trees[^1], top + Names[random.Next(Names.Length)]);
            if (path != top && !tree.ContainsKey(path[..path.LastIndexOf('/')]))
                continue;
            var drawn = new PastModel.Node($"v{model.Changes.Count}", IsOpen: random.Next(4) > 0);
            var acl = drawn.IsOpen ? AclLine.Open : Unreadable;
            var isLeaf = tree.Keys.Count(other => PastModel.IsWithin(other, path)) == 1;
            if (!tree.TryGetValue(path, out var old))
                Add("create", Ask.Create(path, drawn.Data, CreateMode.Persistent, acl), drawn);
            else if (isAcl)
                Add("acl", Ask.SetAcl(path, -1, acl), drawn with { Data = old.Data });
            else if (isLeaf && random.Next(4) > 0)
                Add("delete", Ask.Delete(path), null);
            else
                Add("set", Ask.SetData(path, drawn.Data), old with { Data = drawn.Data });

            void Add(string kind, Ask ask, PastModel.Node? node)
            {
                asks.Add(ask);
                model.Add(kind, path, node);
            }
        }

        var reply = await client.DoAsync(asks is [var one] ? one : Ask.Multi([.. asks]));
        for (var i = first; i < model.Changes.Count; i++)
            model.Changes[i] = model.Changes[i] with { Zxid = reply.Zxid };
    }

    private static string InFeed(PastModel model, PastModel.Change change)
    {
        var hasData = change.Kind is "create" or "set" && model.IsOpenSince(change.Path, change.Moment);
        return $"{change.Kind} {change.Path}{(hasData ? model.Trees[change.Moment][change.Path].Data : "")}";
    }

    // Returns false if the server demands a resync. The request wrongly claims to know all changes of ACLs.
    private static async Task<bool> CheckResumeAsync(RawClient client, PastModel model, string below, long since)
    {
        var watches = new Bytes().Long(since - 1).Strings().Strings().Strings().Strings().Strings(below);
        watches.Raw("QRS2"u8).Long(since - 1).Bool(true).String("").Int(1 << 20).Long(long.MaxValue);
        var reply = (await client.DoAsync(new Ask(OpCode.SetWatches2, watches))).Read();
        await client.DoAsync(Ask.RemoveWatches(below, WatcherType.Any));
        var missed = model.Changes.FindAll(each => each.Zxid >= since && PastModel.IsWithin(each.Path, below));
        var live = missed.FindAll(each => model.Trees[each.Moment][each.Path].IsOpen);
        var resumes = !missed.Exists(each => each.Kind == "acl") && live.TrueForAll(each =>
            model.ShowsName(each.Path, each.Moment, below) && model.IsOpenSince(each.Path, each.Moment));

        Assert.Equal((below, resumes), (below, reply.Left > 0));
        if (!resumes)
            return false;
        var events = Enumerable.Range(0, reply.Int())
            .Select(_ => (Zxid: reply.Long(), Type: reply.Int(), Path: reply.String())).ToList();
        Assert.Equal(live.Select(each => (each.Zxid, each.Path)), events.Select(each => (each.Zxid, each.Path)));
        return true;
    }

    private static string Text(byte[]? data) => Encoding.UTF8.GetString(data ?? []);

    private async Task CheckDifferenceAsync(PastModel model, string below, long since)
    {
        var moment = model.Changes.FindIndex(each => each.Zxid == since);
        var expected =
            from path in model.Changes.Skip(moment).Select(each => each.Path).Distinct()
            let then = model.Trees[moment].GetValueOrDefault(path)
            let now = model.Trees[^1].GetValueOrDefault(path)
            where (then ?? now) is not null && PastModel.IsWithin(path, below) && model.ShowsName(path, moment, below)
            let isShown = then is null ? now!.IsOpen : model.IsOpenSince(path, moment)
            select isShown ? $"{path} {then?.Data} {now?.Data}" : $"{path}  ";
        var shown = (await DifferenceAsync(below, since)).Znodes
            .Select(each => $"{each.Path} {Text(each.Before)} {Text(each.After)}");
        Assert.Equal(expected.Order(StringComparer.Ordinal), shown.Order(StringComparer.Ordinal));
    }

    private async Task CheckCloseAsync(ServerKind writer, params string[] settings)
    {
        await using var first =
            await ServerProcess.StartAsync(writer, ["snapCount=50", "preAllocSize=64", .. settings]);
        using var owner = await RawClient.OpenAsync(first.Port);
        using var other = await RawClient.OpenAsync(first.Port);
        var paths = Enumerable.Range(100, 120).Select(number => $"/app/{number}{new string('x', 100)}").ToList();
        await owner.DoAsync(Ask.Create("/app"));
        foreach (var path in paths.Prepend("/app/passed"))
            await owner.DoAsync(Ask.Create(path, "", CreateMode.Ephemeral));
        await other.DoAsync(Ask.Delete("/app/passed"));
        var since = (await other.DoAsync(Ask.Create("/app/passed", "", CreateMode.Ephemeral))).Zxid + 1;
        await owner.EndSessionAsync();
        await other.EndSessionAsync();
        await first.StopAsync();
        await using var server = await ServerProcess.StartOnCopyAsync(first, ServerKind.Quoll, Settings);
        await server.UntilPortsAreOpenAsync(_port);

        var feed = await FeedAsync("/app", since);
        Assert.Equal(paths.Append("/app/passed").Select(path => $"delete {path}"), feed.Order(StringComparer.Ordinal));
        Assert.Equal("delete /app/passed", feed[^1]);
        Assert.Equal(feed, (await ListAsync("/app", limit: 50)).TakeLast(feed.Count));
        Assert.Equal(feed.Count, (await DifferenceAsync("/app", since)).Total);
        var history = await new QuollShell(server.Address)
            .DoAsync("history", feed[^2]["delete ".Length..], "--data", server.DataDirectory);
        Assert.Matches("delete with its session", string.Concat(history));
    }

    private async Task<DifferenceAnswer> DifferenceAsync(string below, long since) =>
        (await _api.GetAsync($"difference?below={below}&since=0x{since:x}"))
            .Deserialize(ApiJson.Default.DifferenceAnswer)!;

    private async Task<List<string>> FeedAsync(string below, long since)
    {
        var question = $"changes?follow=false&below={below}&after=0x{since - 1:x}";
        var lines = (await _api.SendTextAsync(HttpMethod.Get, question, null)).TrimEnd().Split('\n')
            .Select(line => JsonSerializer.Deserialize(line, FeedJson.Default.FeedLine)!).ToList();
        Assert.Equal(FeedLine.End, lines[^1].Type);
        var changes = lines.SelectMany(line => line.Changes ?? []);
        return [.. changes.Select(each => $"{each.Kind} {each.Path}{Text(each.Data)}")];
    }

    // Reads all pages, and returns the oldest change first.
    private async Task<List<string>> ListAsync(string below, int limit)
    {
        var all = new List<string>();
        for (var before = "0x7fffffff"; before is not null;)
        {
            var page = (await _api.GetAsync($"changes?below={below}&limit={limit}&before={before}"))
                .Deserialize(ApiJson.Default.ChangesAnswer)!;
            all.AddRange(page.Changes.Select(each => $"{each.Kind} {each.Path}"));
            before = page.Next;
        }

        all.Reverse();
        return all;
    }
}
