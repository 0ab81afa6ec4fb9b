using Quoll.Fuzz;

namespace Quoll.Tests.Fuzz;

/// <summary>
/// Runs the inputs that earlier fuzzing found, and a few random changes of them. <c>./test.sh nightly</c> makes long runs.
/// </summary>
[Trait(Tier.Trait, Tier.Features)]
public class FuzzTests
{
    public static TheoryData<string> Targets => [.. FuzzTargets.Names];

    [Theory]
    [MemberData(nameof(Targets))]
    public void Every_input_of_the_corpus_is_read_or_refused_properly(string name)
    {
        var target = FuzzTargets.Create(name);
        using var disposed = target as IDisposable;
        Repository.AssertNone(
            from kept in Kept(name)
            let finding = Execution.Of(target, kept.Input).Finding
            where finding is not null
            select $"{name}/{kept.Name}: {finding.Text}");
    }

    [Theory]
    [InlineData("frames", 500)]
    [InlineData("records", 100_000)]
    [InlineData("snapshot", 1500)]
    [InlineData("log", 1000)]
    [InlineData("config", 200)]
    public void Randomly_changed_inputs_are_read_or_refused_properly(string name, int inputs)
    {
        var target = FuzzTargets.Create(name);
        using var disposed = target as IDisposable;
        var limits = new FuzzLimits(Seed: 1, inputs, Time: TimeSpan.FromMinutes(2));
        var report = FuzzRun.Run(target, Kept(name).Select(kept => kept.Input), limits);
        Repository.AssertNone(report.Findings.Select(finding => $"{finding.Text}\n{Convert.ToHexString(finding.Input)}"));
        Assert.Equal(inputs, report.Executions);
    }

    // Otherwise, inputs with changed parts would fail the first check, and the code behind it would not be tested.
    [Theory]
    [MemberData(nameof(Targets))]
    public void Splitting_and_joining_an_input_does_not_change_its_outcome(string name)
    {
        var target = FuzzTargets.Create(name);
        using var disposed = target as IDisposable;
        foreach (var seed in target.Seeds())
        {
            var outcome = target.Run(seed);
            Assert.Equal(outcome, target.Run(target.Join(target.Split(seed))));
        }
    }

    [Fact]
    public void The_seed_determines_a_run()
    {
        var first = Inputs(seed: 7);
        Assert.Equal(first, Inputs(seed: 7));
        Assert.NotEqual(first, Inputs(seed: 8));

        static List<string> Inputs(int seed)
        {
            var inputs = new List<string>();
            FuzzRun.Run(
                FuzzTargets.Create("records"), [], new FuzzLimits(seed, 1500, TimeSpan.FromMinutes(1)),
                input => inputs.Add(Convert.ToHexString(input)));
            return inputs;
        }
    }

    private static IReadOnlyList<(string Name, byte[] Input)> Kept(string name) =>
        Corpus.Load(Repository.FullPath(Path.Combine("tests", "corpus", name)));
}
