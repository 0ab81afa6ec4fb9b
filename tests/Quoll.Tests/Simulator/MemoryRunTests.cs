using Quoll.Simulator.Memory;

namespace Quoll.Tests.Simulator;

/// <summary>Simulated ensembles under loads that need memory.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class MemoryRunTests
{
    [Fact]
    public void Servers_with_little_memory_keep_their_bounds_and_recover_from_each_kind_of_load()
    {
        int[] seeds = [1, 5, 7, 26];
        var simulated = Enum.GetValues<LoadKind>().Where(kind => kind < LoadKind.Admin);

        Assert.Empty(simulated.Except(seeds.SelectMany(LoadPlan.Draw)));
        Assert.All(seeds, seed => Assert.Empty(new MemoryRun(seed).Run()));
    }

    [Fact]
    public void Transactions_that_wait_for_a_slow_disk_fit_beside_a_full_tree_and_many_watches()
    {
        var run = new MemoryRun(1798751238);

        Assert.Matches("Watches.*SlowDisks.300 ms on 1. BurstBesideReaders", run.Summary);
        Assert.Empty(run.Run());
    }

    [Fact, Trait(Tier.Trait, Tier.Extended)]
    public void Servers_close_no_client_that_keeps_reading_or_pauses_briefly()
    {
        int[] seeds = [2, 4, 6, 8];
        var loads = Enum.GetValues<LoadKind>().Where(kind => kind is > LoadKind.Tls and not LoadKind.StoppedWatcher);

        Assert.Empty(loads.Except(seeds.SelectMany(LoadPlan.DrawReaders)));
        Assert.All(seeds, seed => Assert.Empty(new MemoryRun(seed).Run()));
    }
}
