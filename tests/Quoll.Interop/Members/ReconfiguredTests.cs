using Quoll.Interop.Ensembles;

namespace Quoll.Interop.Members;

/// <summary>The procedures in change-members.md that change an ensemble with <c>reconfigEnabled=true</c>.</summary>
[Trait("server", "Quoll")]
public sealed class ReconfiguredTests
{
    private static readonly ServerList Five = ServerList.Of(5) with { MayChange = true };
    private static readonly ServerList Three = ServerList.Of(3) with { MayChange = true };

    [Fact]
    public Task Servers_are_added_removed_replaced_and_changed_while_the_ensemble_runs() => Site.RunAsync(async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, Five.All);
        await site.StartAsync(Five with { Voters = [1, 2, 3, 4] }, 4);
        await AddAsync(site, Five, 4);
        await scribes.UntilConfirmedAsync();

        await site.QuollAsync(["reconfig", "-remove", "2", .. MachineSet.Super]);
        await site.StopAsync(2);
        await scribes.UntilConfirmedAsync();

        site.Kill(3);
        await site.StartAsync(Five with { Voters = [1, 3, 4, 5] }, 5);
        await site.QuollAsync(["reconfig", "-remove", "3", "-add", site.LineOf(Five, 5), .. MachineSet.Super]);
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
        await site.StartAsync(ServerList.Of(2) with { MayChange = true }, 1, 2);
        await scribes.UntilConfirmedAsync();

        foreach (var number in Five.All[2..])
        {
            await site.StartAsync(Five, number);
            await AddAsync(site, Five, number);
        }

        await scribes.FinishAsync(Five.All);
        await AssertListAsync(site, Five);
    });

    private static Task<string[]> AddAsync(Site site, ServerList list, int number) =>
        site.QuollAsync(["reconfig", "-add", site.LineOf(list, number), .. MachineSet.Super]);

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
