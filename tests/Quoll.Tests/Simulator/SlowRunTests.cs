using Quoll.Simulator.Slow;

namespace Quoll.Tests.Simulator;

/// <summary>Simulated ensembles with slow links, disks and clients.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class SlowRunTests
{
    public static TheoryData<Hardship> Hardships => [.. SlowRun.HardshipsOf(isMixed: false)];

    public static TheoryData<Hardship> MixedHardships => [.. SlowRun.HardshipsOf(isMixed: true)];

    // Seed 1 has a leader like Apache's.
    [Theory]
    [MemberData(nameof(MixedHardships))]
    public void A_slow_mixed_ensemble_ends_only_the_sessions_of_stopped_clients(Hardship hardship) =>
        Assert.Empty(new SlowRun(1, hardship, isMixed: true).Run(rounds: 2));

    [Theory]
    [InlineData(10)]   // leaderTimeout=0
    [InlineData(16)]   // an observer behind the stalled follower
    [InlineData(18)]   // a leader with leases, but without the second connection
    public void A_stalled_disk_costs_no_session_without_the_second_connection(int seed) =>
        Assert.Empty(new SlowRun(seed, Hardship.StalledDisk, isMixed: true).Run(rounds: 1));

    [Fact]
    public void A_stopped_client_expires_in_time_once_a_new_leader_has_waited_for_a_long_lease() =>
        RunUntilLongLease(1798878580, Hardship.SlowDisks, Hardship.Restarts, Hardship.StalledDisk);

    // Each seed has an observer behind a follower.
    [Theory]
    [InlineData(1136, Hardship.StalledDisk)]
    [InlineData(7156, Hardship.Stop)]
    public void Slower_pings_delay_an_observer_by_no_more_than_their_interval(int seed, Hardship hardship) =>
        RunUntilLongLease(seed, Hardship.Restarts, hardship);

    // Seed 4 has observers of followers, and seed 10 has a small limit for outstanding bytes.
    [Theory, Trait(Tier.Trait, Tier.Extended)]
    [MemberData(nameof(Hardships))]
    public void A_slow_ensemble_keeps_its_leader_its_sessions_and_its_locks(Hardship hardship) =>
        Assert.All([4, 10], seed => Assert.Empty(new SlowRun(seed, hardship).Run(rounds: 2)));

    // Runs seeds until one raises leaderTimeout to 5 s, and then has another leader. They have the same ensemble.
    private static void RunUntilLongLease(int first, params Hardship[] hardships)
    {
        Assert.Contains(Enumerable.Range(0, 100), step =>
        {
            var run = new SlowRun(first + (60 * step));
            Assert.Empty(run.Run(hardships));
            var leaders = run.Trace.Where(line => line.Contains(" under leader ", StringComparison.Ordinal)).ToList();
            return run.Trace.Any(line => line.Contains("leaderTimeout becomes 5000", StringComparison.Ordinal))
                && leaders[^1][^1] != leaders[^2][^1];
        });
    }
}
