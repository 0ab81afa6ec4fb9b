using System.Text.RegularExpressions;

namespace Quoll.Simulator.Mutants;

/// <summary>The result of one mutant.</summary>
/// <param name="Catcher">The seed or the test that notices the mutant; null if there is none.</param>
/// <param name="Text">The violation, or the reason why the mutant counts as missed.</param>
internal sealed record Verdict(string? Catcher, string Text);

/// <summary>
/// Builds a mutant, and runs seeds or the unit tests that it names until one fails. The mutant is caught only if the
/// same seed or test passes without it.
/// </summary>
internal sealed partial class MutantTrial(SourceCopy copy, int seeds)
{
    private const string Simulator = "Quoll.Simulator";
    private const string UnitTests = "Quoll.Tests";
    private const string NamesTests = "tests ";

    // Some mutants show only with five servers, of which two are no quorum.
    private static readonly string[] UsualRuns = ["--servers 3 --seconds 30", "--servers 5 --observers 1 --seconds 30"];

    /// <summary>Builds the projects that the mutants need, without a mutant.</summary>
    public static async Task<MutantTrial> PrepareAsync(SourceCopy copy, List<Mutant> mutants, int seeds, CancellationToken stop)
    {
        foreach (var project in mutants.Select(ProjectOf).Distinct())
        {
            if (await copy.BuildOriginalAsync(project, stop) is { } error)
                throw new InvalidOperationException($"{project} does not build without a mutant: {error}");
        }

        return new MutantTrial(copy, seeds);
    }

    public async Task<Verdict> JudgeAsync(Mutant mutant, CancellationToken stop)
    {
        var project = ProjectOf(mutant);
        if (await copy.BuildMutantAsync(project, mutant, stop) is { } error)
            return new Verdict(null, $"it does not build: {error}");

        var failure = project == UnitTests ? await FailingTestAsync(mutant, stop) : await FailingSeedAsync(mutant, stop);
        if (failure is null)
            return new Verdict(null, "no seed or test has reported a failure");
        if (failure.Output.Lines.Find(BindingError().IsMatch) is { } line)
            return new Verdict(null, $"it changes a declaration that another project uses: {line}");
        var control = await copy.RunOriginalAsync(project, failure.Replay, stop);
        return control.ExitCode == 0
            ? new Verdict(failure.Name, failure.Complaint)
            : new Verdict(null, $"'{failure.Replay}' also fails without the mutant");
    }

    private static string ProjectOf(Mutant mutant) =>
        mutant.Arguments.StartsWith(NamesTests, StringComparison.Ordinal) ? UnitTests : Simulator;

    [GeneratedRegex(@"^\s*(?<method>Quoll\.Tests\.[\w.]+).* \[FAIL\]$")]
    private static partial Regex FailedTest();

    [GeneratedRegex(@"^seed (?<seed>\d+): .*, [1-9]\d* violations$")]
    private static partial Regex FailedSeed();

    [GeneratedRegex("(MissingMethod|MissingField|TypeLoad)Exception")]
    private static partial Regex BindingError();

    private async Task<Failure?> FailingTestAsync(Mutant mutant, CancellationToken stop)
    {
        var classes = $"{UnitTests}.{mutant.Arguments[NamesTests.Length..]}";
        var run = await copy.RunMutantAsync(UnitTests, $"-noColor -stopOnFail -class {classes}", stop);
        if (run.Lines.Find(FailedTest().IsMatch) is not { } line)
            return null;
        var method = FailedTest().Match(line).Groups["method"].Value;
        return new Failure("a test", method, $"-method {method}", run);
    }

    private async Task<Failure?> FailingSeedAsync(Mutant mutant, CancellationToken stop)
    {
        foreach (var arguments in mutant.Arguments.Length > 0 ? [mutant.Arguments] : UsualRuns)
        {
            var run = await copy.RunMutantAsync(Simulator, $"{arguments} --runs {seeds} --brief", stop);
            var index = run.Lines.FindIndex(FailedSeed().IsMatch);
            if (index < 0)
                continue;
            var replay = $"{arguments} --seed {FailedSeed().Match(run.Lines[index]).Groups["seed"].Value}";
            return new Failure(replay, run.Lines[index + 1], replay, run);
        }

        return null;
    }

    private sealed record Failure(string Name, string Complaint, string Replay, ProgramOutput Output);
}
