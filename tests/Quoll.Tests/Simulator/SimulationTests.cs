using Quoll.Core.Election;
using Quoll.Simulator;
using Quoll.Simulator.Operators;
using Quoll.Simulator.Slow;

namespace Quoll.Tests.Simulator;

/// <summary>Whole ensembles with a simulated network, disks and clock, which a seed controls (<c>tests/Quoll.Simulator</c>).</summary>
public sealed class SimulationTests
{
    private const int Milliseconds = 30_000;

    public static TheoryData<int, int, int> Ensembles => new()
    {
        { 1, 3, 0 }, { 2, 3, 0 }, { 3, 3, 0 }, { 4, 3, 1 }, { 5, 3, 2 }, { 6, 5, 0 }, { 7, 5, 1 }, { 8, 1, 0 }, { 9, 1, 2 },
        { 10, 3, 0 }, { 11, 3, 1 }, { 12, 5, 0 },

        // Seeds that have found bugs.
        { 2024, 5, 1 }, { 11014, 3, 0 }, { 13009, 3, 2 },
    };

    /// <summary>Ensembles with the basic election, which uses datagrams.</summary>
    public static TheoryData<int, int, int> BasicEnsembles => new()
    {
        { 1, 3, 0 }, { 2, 3, 1 }, { 3, 5, 1 }, { 4, 3, 0 },
    };

    public static TheoryData<Hardship> Hardships => [.. Enum.GetValues<Hardship>()];

    [Theory]
    [MemberData(nameof(Ensembles))]
    public void An_ensemble_keeps_its_promises_through_crashes_failing_disks_and_partitions(int seed, int servers, int observers) =>
        Run(seed, servers, observers);

    [Theory]
    [MemberData(nameof(BasicEnsembles))]
    public void An_ensemble_keeps_its_promises_with_the_basic_election(int seed, int servers, int observers) =>
        Run(seed, servers, observers, ElectionAlgorithm.Basic);

    [Theory]
    [InlineData(1_601_742)]
    [InlineData(1_601_708)] // The next leader has moved since the last election.
    public void The_basic_election_finds_a_leader_while_no_name_server_answers(int seed) =>
        Assert.Empty(new Scenario(seed, election: ElectionAlgorithm.Basic).RunSafely(5_000));

    [Theory]
    [InlineData(185, 10, false)] // After the last fault, a server only serves reads, and then receives its history over a slow line.
    [InlineData(1_239_334, 5, false)] // A disk is replaced while a fault of it is pending.
    [InlineData(1_301_310, 10, true)] // A follower becomes an observer without an election, and forgets the changes that it forwarded.
    [InlineData(1_412_873, 5, true)] // The last write of a slow disk ends seconds after the last fault.
    [InlineData(1_415_421, 5, true)] // A truncation removes all transactions of an epoch that the server has not saved.
    public void The_checks_accept_rare_runs_that_are_right(int seed, int seconds, bool changesMembers) =>
        Assert.Empty(new Scenario(seed, changesMembers: changesMembers).RunSafely(seconds * 1000));

    [Fact]
    public void An_ensemble_keeps_its_promises_with_the_changes_of_ClickHouse() => Assert.All(
        Enumerable.Range(10_000_000, 6),
        seed => Assert.Empty(new Scenario(seed, observers: 1, isHectic: true).RunSafely(3_000)));

    [Theory]
    [InlineData(101_278)]
    [InlineData(101_502)]
    public void An_ensemble_keeps_its_promises_while_its_members_change_in_quick_succession(int seed) =>
        Assert.Empty(new Scenario(seed, servers: 5, observers: 1, changesMembers: true, isHectic: true).RunSafely(5_000));

    [Theory]
    [InlineData(ElectionAlgorithm.Fast)]
    [InlineData(ElectionAlgorithm.Basic)]
    public void The_same_seed_gives_the_same_run(ElectionAlgorithm election)
    {
        var first = new Scenario(42, election: election);
        var second = new Scenario(42, election: election);
        first.Run(10_000);
        second.Run(10_000);

        Assert.Equal(first.Trace, second.Trace);
    }

    [Fact]
    public void No_confirmed_write_is_lost_silently_whatever_an_operator_does()
    {
        foreach (var seed in Enumerable.Range(1, 30))
        {
            var run = new OperatorRun(seed);
            var violations = run.Run();
            Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend($"seed {seed}").Concat(run.Trace.TakeLast(200))));
        }
    }

    [Fact]
    public void A_leader_that_vanishes_is_replaced_soon_and_no_other_silence_costs_an_election()
    {
        foreach (var seed in Enumerable.Range(1, 12))
        {
            var run = new SilenceRun(seed);
            var violations = run.Run();
            Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend($"seed {seed}").Concat(run.Trace.TakeLast(200))));
        }
    }

    [Fact]
    public void No_session_expires_while_an_answer_lets_its_client_rely_on_it()
    {
        var expiries = 0;
        foreach (var seed in Enumerable.Range(1, 8))
        {
            var run = new SessionRun(seed);
            var violations = run.Run();
            Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend($"seed {seed}")));
            expiries += run.Checked;
        }

        Assert.InRange(expiries, 50, int.MaxValue);
    }

    [Fact]
    public void Connections_outlive_elections_and_no_change_runs_twice_or_late()
    {
        var kept = 0;
        foreach (var seed in Enumerable.Range(1, 10))
        {
            var run = new ElectionRun(seed);
            var violations = run.Run();
            Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend($"seed {seed}")));
            kept += run.Kept;
        }

        Assert.InRange(kept, 100, int.MaxValue);
    }

    // Seed 4 has observers of followers, and seed 10 has a small limit for outstanding bytes.
    [Theory]
    [MemberData(nameof(Hardships))]
    public void A_slow_ensemble_keeps_its_leader_its_sessions_and_its_locks(Hardship hardship) =>
        Assert.All([4, 10], seed => Assert.Empty(new SlowRun(seed, hardship).Run(rounds: 2)));

    private static void Run(int seed, int servers, int observers, ElectionAlgorithm election = ElectionAlgorithm.Fast)
    {
        var scenario = new Scenario(seed, servers, observers, election);

        var violations = scenario.RunSafely(Milliseconds);

        var again = $"replay: dotnet run -c Release --project tests/Quoll.Simulator -- --seed {seed} --servers {servers} "
            + $"--observers {observers} --election {election} --seconds {Milliseconds / 1000}";
        Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend(again).Concat(scenario.Trace.TakeLast(200))));
        Assert.InRange(scenario.Answered, 1000, int.MaxValue);
    }
}
