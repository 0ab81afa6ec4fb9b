using Quoll.Interop.Servers;

namespace Quoll.Interop.Members;

/// <summary>An operator removes servers by editing the configuration files, while clients write.</summary>
public sealed class ShrinkingTests
{
    private static readonly ServerList Three = ServerList.Of(3);

    /// <summary>The procedure in other-setups.md.</summary>
    [Fact]
    public async Task A_mixed_ensemble_shrinks_under_a_leader_that_stays()
    {
        var five = ServerList.Of(5);
        await using var site = new Site { Apaches = [1, 3] };
        await site.ExplainAsync(async () =>
        {
            await site.StartAsync(five, five.All);
            await using var scribes = new Scribes(site, 2, 4, 5);
            await scribes.UntilConfirmedAsync();

            await site.StopAsync(4, 5);
            await site.LeaderLastAsync(Three.All);
            await site.StartAsync(five, 4, 5);
            await site.RollAsync(Three, await site.LeaderLastAsync(Three.All));
            await site.StopAsync(4, 5);

            await scribes.FinishAsync(Three.All);
        });
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public Task Servers_that_stay_keep_following_any_leader_while_the_list_shrinks(int count) => Site.RunAsync(async site =>
    {
        var before = ServerList.Of(count);
        await site.StartAsync(before, before.All);
        await using var scribes = new Scribes(site, 1, 3, count);
        await scribes.UntilConfirmedAsync();

        await site.RollAsync(Three, Three.All);
        await site.StopAsync(before.All[3..]);

        await scribes.FinishAsync(Three.All);
    });

    /// <summary>As a chart does that removes pods first.</summary>
    [Theory]
    [InlineData(ServerKind.Apache, false)]
    [InlineData(ServerKind.Quoll, false)]
    [InlineData(ServerKind.Quoll, true)]
    public Task One_of_three_servers_goes_on_alone(ServerKind kind, bool isEnsemble) => Site.RunAsync(kind, async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, 1);
        await scribes.UntilConfirmedAsync();

        await site.StopAsync(2, 3);
        await site.RollAsync(new ServerList(1) { IsEnsemble = isEnsemble }, 1);

        await scribes.FinishAsync(1);
    });

    /// <summary>The procedure in recovery.md. The lost servers have had more elections than the survivors.</summary>
    [Fact]
    public Task The_survivors_of_a_data_centre_win_when_it_returns() => Site.RunAsync(async site =>
    {
        var (five, two) = (ServerList.Of(5), ServerList.Of(2));
        await site.StartAsync(five, five.All);
        await using var scribes = new Scribes(site, 1, 2);
        await scribes.UntilConfirmedAsync();

        // A write that the other three confirm without these two would be a conflict, which needs an operator.
        await scribes.PauseAsync(1, 2);
        await site.StopAsync(1, 2);
        scribes.ArePaused = false;
        for (var time = 0; time < 2; time++)
        {
            site.Kill(3, 4, 5);
            await site.StartAsync(five, 3, 4, 5);
        }

        site.Kill(3, 4, 5);
        await site.StartAsync(two, 1, 2);
        await scribes.UntilConfirmedAsync();

        foreach (var number in five.All[2..])
            await site.StartAsync(five, number);
        scribes.ArePaused = true;
        await site.RollAsync(five, await site.LeaderLastAsync(1, 2));
        scribes.ArePaused = false;
        await scribes.FinishAsync(five.All);
    });

    /// <summary>The procedure in recovery.md.</summary>
    [Fact]
    public Task A_single_survivor_is_an_ensemble_of_one_until_the_others_return() => Site.RunAsync(async site =>
    {
        await site.StartAsync(Three, Three.All);
        await using var scribes = new Scribes(site, 1);
        await scribes.UntilConfirmedAsync();
        site.Kill(2, 3);

        await site.RollAsync(new ServerList(1) { IsEnsemble = true }, 1);
        await scribes.UntilConfirmedAsync();

        await site.StartAsync(Three, 2);
        await site.StartAsync(Three, 3);
        await site.RollAsync(Three, 1);
        await scribes.FinishAsync(Three.All);
    });

    [Fact]
    public Task A_data_centre_that_has_confirmed_writes_of_its_own_stays_out() => Site.RunAsync(async site =>
    {
        var (five, two) = (ServerList.Of(5), ServerList.Of(2));
        await site.StartAsync(five, five.All);
        await site.WriteAsync(1, "both");
        await site.StopAsync(1, 2);
        await site.WriteAsync(3, "there");
        await site.StopAsync(3, 4, 5);
        await site.StartAsync(two, 1, 2);
        await site.WriteAsync(1, "here");

        site.Begin(five, 3);
        await site.QuollAsync(await site.UntilConflictAsync(3));

        await site.AssertNamesAsync("both here", 1, 2, 3);
        Assert.Equal("both there", await site.NamesAsideAsync(3));
    });
}
