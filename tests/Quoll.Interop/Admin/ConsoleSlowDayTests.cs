using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Admin;

/// <summary>The console's dialogs and states on a slow day. The scenes are in its <c>test/slow.ts</c>.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleSlowDayTests(ConsoleCopy copy)
{
    private readonly ConsoleScenes _scenes = new(copy, "slow");

    [Fact]
    public async Task Each_dialog_waits_for_its_own_answer()
    {
        using var browser = await _scenes.StartBrowserAsync();
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, _scenes.Settings);
        await using var holder = await ZooKeeperClient.ConnectAsync(server.Address);
        await using var held = await new DistributedLock(holder, "/locks/live").AcquireAsync();

        foreach (var scene in (string[])["held-znodes", "held-undos", "held-queue", "held-clients", "late-answer"])
            await ConsoleScenes.PlayAsync(browser, scene);
        await browser.FinishAsync();
    }

    [Fact]
    public Task No_text_and_no_change_of_another_client_is_lost_without_a_question() =>
        _scenes.PlayAsync("typed-text", "conflict");

    [Fact]
    public Task A_refused_acl_names_its_cause() => _scenes.PlayAsync("no-admin", "rejected-entry");

    [Fact]
    public async Task Each_state_is_true_and_the_urgent_comes_first()
    {
        using var browser = await _scenes.StartBrowserAsync();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, [.. _scenes.Settings, "minSessionTimeout=600000", "maxSessionTimeout=600000"]);
        await using var wire = new RelaySet();
        await using var crashed = await ZooKeeperClient.ConnectAsync(wire.To(server.Address));
        await using var held = await new DistributedLock(crashed, "/locks/crashed").AcquireAsync();
        wire.Cut();

        foreach (var scene in (string[])["hung-job", "crashed-holder", "urgent-first", "acl-comparison"])
            await ConsoleScenes.PlayAsync(browser, scene);
        await browser.FinishAsync();
    }

    [Fact]
    public async Task A_follower_shows_a_dead_member_whose_client_address_is_unknown()
    {
        using var api = new ApiPort(_scenes.Port);
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3) with { Leader = 3, OwnSettings = number => number == 1 ? _scenes.Settings : [] });
        await UntilSuspectsAsync("");

        ensemble.Servers[1].Kill();

        await UntilSuspectsAsync("2");

        Task UntilSuspectsAsync(string ids) =>
            Deadline.UntilAsync(Recipes.Faults.WaitTimeout, $"'{ids}' may be down", async () =>
            (await api.GetAsync("overview")).GetProperty("servers").EnumerateArray()
            .Where(each => $"{each.GetProperty("why")}".Contains("may be down", StringComparison.Ordinal))
            .Aggregate("", (all, each) => $"{all}{each.GetProperty("id")}") == ids);
    }

    [Fact]
    public async Task The_search_for_work_does_not_walk_the_items_of_queues()
    {
        using var api = new ApiPort(_scenes.Port);
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, _scenes.Settings);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        foreach (var path in (string[])["/q", "/q/beside", "/q/entries/inside", "/plain/entries/inside"])
            await new WorkQueue(client, path).EnqueueAsync(default);

        var found = (await api.GetAsync("find-work")).GetProperty("work").EnumerateArray();

        Assert.Equal(["/plain/entries/inside", "/q", "/q/beside"], found.Select(each => $"{each.GetProperty("path")}"));
    }
}
