using Quoll.Simulator.Disks;
using static Quoll.Simulator.Disks.DiskState;

namespace Quoll.Tests.Simulator;

/// <summary>A sample of the combinations of disks. The nightly tier runs them all.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class DiskRunTests
{
    // The step has no factor 7, so the seeds differ in the disks of all servers.
    [Theory]
    [InlineData(3, 100)]
    [InlineData(5, 50)]
    public void Voters_with_any_disks_elect_a_leader_and_lose_no_write_silently(int servers, int runs) =>
        AssertPass(servers, Enumerable.Range(1, runs).Select(index => index * 1_999));

    [Theory]
    [InlineData(Empty, Empty, FileByFileCopy)]
    [InlineData(ShortLog, Empty, Empty)]
    [InlineData(NoLog, NoLog, Empty)]
    [InlineData(NoLog, NoLog, NoLog, NoLog, NoLog)]
    public void A_restored_copy_and_servers_without_logs_do_so_in_many_orders(params DiskState[] states)
    {
        var seeds = Enumerable.Range(1, 20).Select(variant => DiskRun.SeedOf(variant, states)).ToList();

        Assert.Equal(states, new DiskRun(seeds[^1], states.Length).States);
        AssertPass(states.Length, seeds);
    }

    private static void AssertPass(int servers, IEnumerable<int> seeds) => Assert.Empty(
        from seed in seeds
        from violation in new DiskRun(seed, servers).Run()
        select $"disks --servers {servers} --seed {seed}: {violation}");
}
