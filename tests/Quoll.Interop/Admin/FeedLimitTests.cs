using System.Text.Json;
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
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "6000000" },
            "admin.enableServer=true", $"admin.serverPort={port}", "maxSessionTimeout=600000");
        await server.UntilPortsAreOpenAsync(port);
        using var api = new ApiPort(port);
        using var owner = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        var (create, after) = (Ask.Create($"/{new string('x', 87)}", "", CreateMode.EphemeralSequential), "");
        for (var i = 0; i < 45; i++)
            after = $"0x{(await owner.DoAsync(Ask.Multi([.. Enumerable.Repeat(create, 1000)]))).Zxid:x}";
        await owner.EndSessionAsync();

        var feed = await api.SendTextAsync(HttpMethod.Get, $"changes?follow=false&after={after}", null);
        var lines = feed.TrimEnd().Split('\n')
            .Select(line => JsonSerializer.Deserialize(line, FeedJson.Default.FeedLine)!).ToList();
        Assert.Equal(FeedLine.End, lines[^1].Type);
        Assert.Equal(45_000, lines.SelectMany(line => line.Changes ?? []).Distinct().Count());
        Assert.Equal(5, (await api.GetAsync("changes?limit=5")).GetProperty("changes").GetArrayLength());

        // The tree and its watches leave too little for the feed, however often the command tries.
        using var filler = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        for (var i = 0; i < 240; i++)
        {
            await filler.CreateAsync($"/data{i}", new byte[100_000]);
            await filler.CallAsync(Ask.Exists($"/{i}{new string('w', 50_000)}", watch: true));
        }

        var (code, printed) = await new QuollShell(server.Address).RunAsync("changes", "--after", after);

        Assert.Equal(1, code);
        Assert.Matches($"memory.*stopped after {after}", string.Join(' ', printed));
    }
}
