using Quoll.Simulator.Programs;

namespace Quoll.Tests.Simulator;

/// <summary>Processes that use the client and its recipes, against an ensemble, through faults of servers, network and processes.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class ProgramTests
{
    private const int Milliseconds = 60_000;

    /// <summary>Each program with the same seeds, and seeds that have found bugs.</summary>
    public static TheoryDataRow<string, int>[] Runs =>
    [
        .. ProgramRun.Names.Select(name => new TheoryDataRow<string, int>(name, 1)),
        .. from name in ProgramRun.Names
           from seed in (int[])[2, 3]
           select new TheoryDataRow<string, int>(name, seed).InExtendedTier(),
        new("gathering", 130), new("cache", 500_100),
    ];

    [Theory]
    [MemberData(nameof(Runs))]
    public void A_recipe_keeps_its_contract_through_faults_of_servers_network_and_processes(string program, int seed)
    {
        var run = ProgramRun.Of(program, seed);

        var violations = run.Run(Milliseconds);

        var again = $"replay: dotnet run -c Release --project tests/Quoll.Simulator -- program {program} --seed {seed}";
        Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend(again).Concat(run.Trace.TakeLast(200))));
    }

    [Theory]
    [InlineData("requests")]
    [InlineData("jobs")]
    [InlineData("chaos", Traits = [Tier.Trait, Tier.Extended])]
    public void With_logins_it_also_leaves_no_open_znode_below_a_closed_root(string program)
    {
        var run = ProgramRun.Of(program, 1, hasLogins: true);

        var violations = run.Run(Milliseconds);

        Assert.True(violations.Count == 0, string.Join('\n', violations.Concat(run.Trace.TakeLast(200))));
    }

    [Theory]
    [InlineData("requests")]
    [InlineData("gathering")]
    [InlineData("jobs")]
    [InlineData("queue-loop")]
    [InlineData("queue-worker")]
    [InlineData("partition-loop")]
    [InlineData("chaos", Traits = [Tier.Trait, Tier.Extended])]
    public void The_same_seed_gives_the_same_run_of_a_program(string program)
    {
        var first = ProgramRun.Of(program, 42);
        var second = ProgramRun.Of(program, 42);
        first.Run(10_000);
        second.Run(10_000);

        Assert.Equal(first.Trace, second.Trace);
    }
}
