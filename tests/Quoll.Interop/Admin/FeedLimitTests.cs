using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Admin.Shapes;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Admin;

/// <summary>The server has a heap of 96 MB.</summary>
[Trait("server", "Quoll")]
public sealed class FeedLimitTests
{
    [Fact]
    public async Task The_end_of_a_large_session_is_read_whole_or_is_refused_if_the_memory_is_in_use()
    {
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(port);
        await server.UntilPortsAreOpenAsync(port);
        using var api = new ApiPort(port);
        var after = await EndLargeSessionAsync(server);

        var feed = await api.SendTextAsync(HttpMethod.Get, $"changes?follow=false&after={after}", null);
        var lines = feed.TrimEnd().Split('\n')
            .Select(line => JsonSerializer.Deserialize(line, FeedJson.Default.FeedLine)!).ToList();
        Assert.Equal(FeedLine.End, lines[^1].Type);
        Assert.Equal(45_000, lines.SelectMany(line => line.Changes ?? []).Distinct().Count());
        Assert.Equal(5, (await api.GetAsync("changes?limit=5")).GetProperty("changes").GetArrayLength());

        // The tree and its watches leave too little for the feed, however often the command tries.
        using var filler = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        await FillAsync(filler, 240);

        // For other users, the feed first replays the ACLs in the log, and may lack the memory before its first line.
        var (code, printed) = await new QuollShell(server.Address)
            .RunAsync(["changes", "--after", after, .. ServerGroup.Super]);

        Assert.Equal(1, code);
        Assert.Matches($"memory.*stopped after {after}", string.Join(' ', printed));
    }

    // The feed leaves small objects, and the tree and the watches then need large arrays.
    [Fact]
    public async Task The_garbage_of_a_feed_leaves_room_for_a_full_tree_and_its_watches()
    {
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(port);
        await server.UntilPortsAreOpenAsync(port);
        using var api = new ApiPort(port);
        var after = await EndLargeSessionAsync(server);
        await api.SendTextAsync(HttpMethod.Get, $"changes?follow=false&after={after}", null);
        await api.GetAsync("changes?limit=5");
        using var filler = await RawClient.OpenAsync(server.Port, timeout: 600_000);

        await FillAsync(filler, 310);

        Assert.True(await filler.ExistsAsync("/data309"));
    }

    // JSON needs six characters for each of these bytes.
    [Fact]
    public async Task A_tree_of_the_largest_values_is_exported_whole()
    {
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(port);
        await server.UntilPortsAreOpenAsync(port);
        using var api = new ApiPort(port);
        using var writer = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        for (var i = 0; i < 30; i++)
        {
            var data = Enumerable.Repeat(i % 10 == 0 ? (byte)0 : (byte)'v', 1_000_000).ToArray();
            Assert.Equal(ErrorCode.Ok, (await writer.CreateAsync($"/{i}", data)).Error);
        }

        var lines = (await api.SendTextAsync(HttpMethod.Get, "export/", null)).TrimEnd().Split('\n');

        Assert.Equal(30, lines.Count(line => JsonNode.Parse(line)!["data"]?.GetValue<string>().Length == 1_000_000));
    }

    [Fact]
    public async Task An_undelete_is_planned_only_while_there_is_memory_for_the_deleted_data()
    {
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(port);
        await server.UntilPortsAreOpenAsync(port);
        using var api = new ApiPort(port) { User = $"digest super:{ServerProcess.SuperPassword}" };
        using var writer = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        for (var i = 0; i < 200; i++)
            await writer.CreateAsync(i == 0 ? "/a" : $"/a/{i}", new byte[100_000]);
        await new QuollShell(server.Address).DoAsync("deleteall", "/a", "--yes");

        // Each plan returns its memory.
        for (var i = 0; i < 4; i++)
            await api.SendAsync(HttpMethod.Post, "undelete/a", new { dryRun = true }, 200);
        await FillAsync(writer, 240);

        Assert.Matches("memory", $"{await api.SendAsync(HttpMethod.Post, "undelete/a", new { dryRun = true }, 503)}");
    }

    // .NET derives the size of the youngest generation from the processor's cache. 48 MB imitates a large cache.
    private static Task<ServerProcess> StartAsync(int adminPort) => ServerProcess.StartAsync(
        ServerKind.Quoll,
        new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "6000000", ["DOTNET_GCgen0size"] = "3000000" },
        "admin.enableServer=true", $"admin.serverPort={adminPort}", "maxSessionTimeout=600000", "admin.console=write");

    // Returns the zxid before the session's end.
    private static async Task<string> EndLargeSessionAsync(ServerProcess server)
    {
        using var owner = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        var (create, after) = (Ask.Create($"/{new string('x', 87)}", "", CreateMode.EphemeralSequential), "");
        for (var i = 0; i < 45; i++)
            after = $"0x{(await owner.DoAsync(Ask.Multi([.. Enumerable.Repeat(create, 1000)]))).Zxid:x}";
        await owner.EndSessionAsync();
        return after;
    }

    private static async Task FillAsync(RawClient filler, int znodes)
    {
        for (var i = 0; i < znodes; i++)
        {
            await filler.CreateAsync($"/data{i}", new byte[100_000]);
            await filler.CallAsync(Ask.Exists($"/{i}{new string('w', 50_000)}", watch: true));
        }
    }
}
