using Quoll.Interop.Servers;

namespace Quoll.Interop.Members;

/// <summary>An operator changes roles, hosts or machines by editing the configuration files, while clients write.</summary>
public sealed class EditedLineTests
{
    private static readonly ServerList Three = ServerList.Of(3);

    [Fact]
    public Task Observers_swap_roles_with_voters() => Site.RunAsync(async site =>
    {
        var before = Three with { Observers = [4, 5] };
        var after = new ServerList(3, 4, 5) { Observers = [1, 2] };
        await site.StartAsync(before, before.All);
        await using var scribes = new Scribes(site, 1, 3, 5);
        await scribes.UntilConfirmedAsync();

        await site.RollAsync(after, 4, 5, 3, 2, 1);

        await scribes.FinishAsync(after.All);
    });

    [Theory]
    [EachServer]
    public Task All_hosts_get_other_names(ServerKind kind) => Site.RunAsync(kind, async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, Three.All);
        await scribes.UntilConfirmedAsync();

        await site.RollAsync(Three with { Host = "localhost" }, await site.LeaderLastAsync(Three.All));

        await scribes.FinishAsync(Three.All);
    });

    /// <summary>The procedure in other-setups.md.</summary>
    [Fact]
    public Task A_machine_is_replaced_by_one_with_another_address() => Site.RunAsync(async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, 1, 2);
        await scribes.UntilConfirmedAsync();

        site.Discard(3);
        await site.StartAsync(Three, 3);
        scribes.Add(3);
        await site.RollAsync(Three, await site.LeaderLastAsync(1, 2));

        await scribes.FinishAsync(Three.All);
    });

    [Theory]
    [EachServer]
    public Task A_copy_of_one_server_starts_a_smaller_ensemble_elsewhere(ServerKind kind) => Site.RunAsync(kind, async site =>
    {
        await site.StartAsync(Three, Three.All);
        await site.WriteAsync(3, "copied");
        await site.StopAsync(3);
        await using var staging = new Site(kind);
        staging.CopyData(site[3], 1);
        staging.CopyData(site[3], 2);

        await staging.ExplainAsync(async () =>
        {
            await staging.StartAsync(ServerList.Of(2), 1, 2);
            await staging.WriteAsync(1, "tried");
            await staging.AssertNamesAsync("copied tried", 1, 2);
        });
        await site.AssertNamesAsync("copied", 1, 2);
    });
}
