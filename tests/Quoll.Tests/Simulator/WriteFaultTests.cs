using Quoll.Simulator.Programs;

namespace Quoll.Tests.Simulator;

/// <summary>
/// Scheduled jobs with one fault in each run, so that the fault meets every write. <see cref="ProgramTests"/> has the
/// quick version, with random faults and three servers.
/// </summary>
[Trait(Tier.Trait, Tier.Extended)]
public sealed class WriteFaultTests
{
    /// <summary>Long enough for first starts, successes, a failure and its retry.</summary>
    private const int Milliseconds = 24_000;

    public static TheoryData<WriteFault> Faults => [.. Enum.GetValues<WriteFault>()];

    [Theory]
    [MemberData(nameof(Faults))]
    public void No_attempt_of_a_job_starts_twice_and_the_job_goes_on(WriteFault fault)
    {
        var writes = Run(write: 0, fault).Writes;

        Assert.InRange(writes, 50, 500);
        for (var write = 1; write <= writes; write++)
            Assert.Equal($"{fault} at a write", Assert.Single(Run(write, fault).Faults).Key);
    }

    private static ProgramRun Run(int write, WriteFault fault)
    {
        var run = ProgramRun.Of("jobs", seed: 1, servers: 1);
        run.OnlyFault = (write, fault);

        var violations = run.Run(Milliseconds);

        var lines = violations.Prepend($"{fault} at write {write}").Concat(run.Trace.TakeLast(200));
        Assert.True(violations.Count == 0, string.Join('\n', lines));
        return run;
    }
}
