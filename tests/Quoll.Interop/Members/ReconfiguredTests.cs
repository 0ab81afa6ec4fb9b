using System.Globalization;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Members;

/// <summary>The procedures in other-setups.md that change an ensemble with <c>reconfigEnabled=true</c>.</summary>
[Trait("server", "Quoll")]
public sealed class ReconfiguredTests
{
    private static readonly ServerList Five = ServerList.Of(5) with { MayChange = true };
    private static readonly ServerList Three = ServerList.Of(3) with { MayChange = true };
    private static readonly ServerList Two = ServerList.Of(2) with { MayChange = true };
    private static readonly ServerList One = ServerList.Of(1) with { MayChange = true, IsEnsemble = true };

    [Fact]
    public Task Servers_are_added_removed_replaced_and_changed_while_the_ensemble_runs() => Site.RunAsync(async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, Five.All);
        await site.StartAsync(Five with { Voters = [1, 2, 3, 4] }, 4);
        await AddAsync(site, Five, 4);
        await scribes.UntilConfirmedAsync();

        await site.QuollAsync(["reconfig", "-remove", "2", .. ServerGroup.Super]);
        await site.StopAsync(2);
        await scribes.UntilConfirmedAsync();

        site.Kill(3);
        await site.StartAsync(Five with { Voters = [1, 3, 4, 5] }, 5);
        await site.QuollAsync(["reconfig", "-remove", "3", "-add", site.LineOf(Five, 5), .. ServerGroup.Super]);
        await scribes.UntilConfirmedAsync();

        var last = Five with { Voters = [1, 4], Observers = [5] };
        site.ChangePorts(4);
        await AddAsync(site, last, 4);
        await site.UntilServingAsync(last.All);
        await AddAsync(site, last, 5);

        await scribes.FinishAsync(last.All);
        await AssertListAsync(site, last);
    });

    [Fact]
    public Task All_addresses_change_at_once() => Site.RunAsync(async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, Three.All);
        await AddAsync(site, Three, 3);
        await scribes.UntilConfirmedAsync();

        await site.StopAsync(Three.All);
        site.ChangePorts(Three.All);
        DeleteLists(site, Three.All);
        await site.StartAsync(Three, Three.All);

        await scribes.FinishAsync(Three.All);
        await AssertListAsync(site, Three);
    });

    [Fact]
    public Task A_data_centre_is_lost_and_returns() => Site.RunAsync(async site =>
    {
        await site.StartAsync(Five, Five.All);
        await using var scribes = new Scribes(site, 1, 2);
        await AddAsync(site, Five, 5);
        await scribes.UntilConfirmedAsync();
        site.Kill(3, 4, 5);

        await site.StopAsync(1, 2);
        DeleteLists(site, 1, 2);
        await site.StartAsync(Two, 1, 2);
        await scribes.UntilConfirmedAsync();

        foreach (var number in Five.All[2..])
        {
            await site.StartAsync(Five, number);
            await AddAsync(site, Five, number);
        }

        await scribes.FinishAsync(Five.All);
        await AssertListAsync(site, Five);
    });

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public Task A_survivor_reuses_no_zxid_of_the_others(bool editsDynamic, bool deletes) => Site.RunAsync(async site =>
    {
        await GrowToTwoAsync(site);
        await site.StopAsync(1, 2);

        if (deletes)
            DeleteLists(site, 1);
        await File.WriteAllTextAsync(DynamicFileOf(site, 1), site.LineOf(One, 1));
        await (editsDynamic ? site[1].StartAsync() : site.StartAsync(One, 1));

        await site.WriteAsync(1, "alone");
        var epoch = await File.ReadAllTextAsync(Path.Combine(site[1].VersionDirectory, "currentEpoch"));
        Assert.InRange(int.Parse(epoch, CultureInfo.InvariantCulture), 1000, 1100);
    });

    [Fact]
    public Task A_server_that_waits_to_join_a_single_one_is_never_standalone() => Site.RunAsync(async site =>
    {
        await site.StartAsync(One, 1);
        await site.StartAsync(Two, 2);
        await site.StopAsync(2);
        Assert.Equal(site.LineOf(One, 1), await File.ReadAllTextAsync(DynamicFileOf(site, 2)));

        await site[2].StartAsync();

        await site.WriteAsync(2, "shared");
        await site.AssertNamesAsync("shared", 1, 2);
    });

    [Fact]
    public Task An_emptied_server_does_not_lead_by_a_file_from_before_the_reconfig() => Site.RunAsync(async site =>
    {
        await GrowToTwoAsync(site);
        await site.StopAsync(1);
        Directory.Delete(site[1].VersionDirectory, recursive: true);

        site.Begin(One, 1);

        Assert.Equal(3, await site[1].EndAsync());
        await site.StartAsync(Two, 1);
        await site.AssertNamesAsync("both", 1, 2);
    });

    private static async Task GrowToTwoAsync(Site site)
    {
        await site.StartAsync(One, 1);
        await site.StartAsync(Two, 2);
        await AddAsync(site, Two, 2);
        await site.WriteAsync(1, "both");
    }

    private static string DynamicFileOf(Site site, int number) =>
        File.ReadLines(site[number].ConfigFile).Last()["dynamicConfigFile=".Length..];

    private static Task<string[]> AddAsync(Site site, ServerList list, int number) =>
        site.QuollAsync(["reconfig", "-add", site.LineOf(list, number), .. ServerGroup.Super]);

    private static async Task AssertListAsync(Site site, ServerList list) =>
        Assert.Equal(list.All.Select(number => site.LineOf(list, number)), (await site.QuollAsync(["config"]))[..^1]);

    private static void DeleteLists(Site site, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            File.Delete(Path.Combine(site[number].VersionDirectory, "quoll.members"));
            File.Delete(Path.Combine(site[number].VersionDirectory, "quoll.members.next"));
        }
    }
}
