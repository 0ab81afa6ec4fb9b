using System.CommandLine;

namespace Quoll.Simulator.Mutants;

/// <summary>The command <c>mutants</c>: tests the simulator and the unit tests, and prints a table of the results.</summary>
internal static class MutantCommand
{
    private const int AllCaught = 0;
    private const int Missed = 1;
    private const int Incomplete = 3;

    public static Command Create()
    {
        var only = new Option<string>("--only")
        {
            Description = "only mutants whose names contain this text, or one of several, separated by commas",
            DefaultValueFactory = _ => "",
        };
        var seeds = new Option<int>("--seeds")
        {
            Description = "seeds to run before a mutant counts as missed",
            DefaultValueFactory = _ => 1000,
        };
        var source = new Option<string>("--source")
        {
            Description = "the repository",
            DefaultValueFactory = _ => Directory.GetCurrentDirectory(),
        };
        var limit = new Option<int?>("--time-limit") { Description = "stop after so many real seconds" };
        var command = new Command(
            "mutants",
            "Applies each mutant to a copy of the sources, and reports whether the simulator or a unit test notices it. "
            + $"Exit code: {AllCaught} all were caught, {Missed} one was not, {Incomplete} some did not run.")
        {
            only, seeds, source, limit,
        };
        command.SetAction(async (parsed, interrupted) =>
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
            if (parsed.GetValue(limit) is { } seconds)
                stop.CancelAfter(TimeSpan.FromSeconds(seconds));
            var root = parsed.GetRequiredValue(source);
            var mutants = Select(root, parsed.GetRequiredValue(only));
            return mutants.Count == 0 ? Missed : await RunAsync(root, mutants, parsed.GetValue(seeds), stop.Token);
        });
        return command;
    }

    // Prints the reason if it returns no mutant.
    private static List<Mutant> Select(string root, string only)
    {
        var parts = only.Split(',');
        var mutants = Mutant.ReadAll(root)
            .Where(mutant => parts.Any(part => mutant.Name.Contains(part, StringComparison.Ordinal)))
            .ToList();
        var errors = mutants.SelectMany(mutant => mutant.Misfits(root)).ToList();
        if (mutants.Count == 0)
            errors.Add($"the name of no mutant contains '{only}'");
        errors.ForEach(Console.WriteLine);
        return errors.Count > 0 ? [] : mutants;
    }

    private static async Task<int> RunAsync(string root, List<Mutant> mutants, int seeds, CancellationToken stop)
    {
        var (caught, missed) = (0, 0);
        using var copy = new SourceCopy(root);
        try
        {
            var trial = await MutantTrial.PrepareAsync(copy, mutants, seeds, stop);
            Console.WriteLine("| mutant | caught by | violation |");
            Console.WriteLine("|---|---|---|");
            foreach (var mutant in mutants)
            {
                var verdict = await trial.JudgeAsync(mutant, stop);
                Console.WriteLine($"| {mutant.Name} | {verdict.Catcher ?? "MISSED"} | {verdict.Text} |");
                if (verdict.Catcher is null)
                    missed++;
                else
                    caught++;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            foreach (var mutant in mutants.Skip(caught + missed))
                Console.WriteLine($"| {mutant.Name} | NOT RUN | |");
        }

        var left = mutants.Count - caught - missed;
        Console.WriteLine($"{caught} of {mutants.Count} caught, {missed} missed, {left} not run");
        if (missed > 0)
            return Missed;
        return left > 0 ? Incomplete : AllCaught;
    }
}
