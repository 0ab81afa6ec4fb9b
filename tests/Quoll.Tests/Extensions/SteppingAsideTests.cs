using Quoll.Extensions;
using Quoll.Recipes.Elections;
using Quoll.Testing;

namespace Quoll.Tests.Extensions;

/// <summary>When a host counts as unhealthy, and when it then leaves an election.</summary>
public sealed class SteppingAsideTests
{
    private static readonly Lineup LeadsBeforeStandby = new(2, 0);
    private readonly TestClock _clock = new();

    // Rounds: + passed, - failed, . still running. Results: s starting, H healthy, u unhealthy.
    [Theory]
    [InlineData("-.+", "ssH")]
    [InlineData("---+++", "ssuuuH")]
    [InlineData("+--+..+", "HHHHHHH")]
    [InlineData("+-.-++-+++", "HHHuuuuuuH")]
    [InlineData("+...+.+.+", "HHHuuuuuH")]
    public void Misses_make_a_host_unhealthy_and_three_passes_restore_it(string rounds, string expected)
    {
        var verdict = new HealthVerdict(maxMisses: 3);

        var seen = string.Concat(rounds.Select(round =>
        {
            verdict.Add((RoundResult)"+-.".IndexOf(round, StringComparison.Ordinal));
            return "sHu"[(int)verdict.Health];
        }));

        Assert.Equal(expected, seen);
    }

    [Fact]
    public void A_leader_stays_if_its_standbys_leave_too()
    {
        var way = new GivingWay(_clock);
        Lineup[] looks = [LeadsBeforeStandby, LeadsBeforeStandby, new(1, 0), new(1, 0), LeadsBeforeStandby];

        Assert.DoesNotContain(looks, line => way.MustLeave(line, HostHealth.Unhealthy));
    }

    [Fact]
    public void A_leader_yields_at_its_third_look_and_once_in_five_minutes()
    {
        var way = new GivingWay(_clock);
        Assert.Equal([false, false, true, true], Looks(way));

        way.OnHealthy();
        _clock.Advance(TimeSpan.FromMinutes(4));
        Assert.DoesNotContain(true, Looks(way));
        _clock.Advance(TimeSpan.FromMinutes(2));

        Assert.True(way.MustLeave(LeadsBeforeStandby, HostHealth.Unhealthy));
    }

    [Fact]
    public void A_leader_that_is_starting_stays() =>
        Assert.DoesNotContain(true, Looks(new GivingWay(_clock), HostHealth.Starting));

    private static bool[] Looks(GivingWay way, HostHealth health = HostHealth.Unhealthy) =>
        [.. Enumerable.Range(0, 4).Select(_ => way.MustLeave(LeadsBeforeStandby, health))];
}
