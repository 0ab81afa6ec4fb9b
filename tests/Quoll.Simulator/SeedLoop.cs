using System.CommandLine;
using System.Diagnostics;
using System.Globalization;

namespace Quoll.Simulator;

/// <summary>The outcome of one seed.</summary>
/// <param name="Summary">The size of the run, for its line of output.</param>
/// <param name="Violations">The violations that the checks have found.</param>
/// <param name="Trace">All events of the run.</param>
/// <param name="Reached">The states that its servers have reached.</param>
/// <param name="Hash">See <see cref="SentBytes"/>.</param>
internal sealed record SeedResult(
    string Summary, IReadOnlyList<string> Violations, IReadOnlyList<string> Trace, IReadOnlySet<Enum> Reached,
    ulong Hash);

/// <summary>Runs consecutive seeds and prints their results. All kinds of runs share its options.</summary>
internal static class SeedLoop
{
    private static readonly Option<int> Seed = new("--seed") { Description = "the first seed", DefaultValueFactory = _ => 1 };

    private static readonly Option<int?> Runs = new("--runs")
    {
        Description = "how many seeds; by default one, or as many as --time-limit allows",
    };

    private static readonly Option<int?> TimeLimit = new("--time-limit")
    {
        Description = "start no further seed after so many real seconds",
    };

    private static readonly Option<bool> Trace = new("--trace") { Description = "print the trace" };
    private static readonly Option<bool> Brief = new("--brief") { Description = "print no trace, even of a run with violations" };
    private static readonly Option<bool> All = new("--all") { Description = "continue after a run with violations" };

    private static readonly Option<bool> States = new("--states")
    {
        Description = "print how many runs reached each mode, end of a role, fallback, and reason to wait or close",
    };

    /// <summary>Adds the options to a command, and lets it run the seeds. Its exit code is 1 after violations.</summary>
    /// <param name="command">The command.</param>
    /// <param name="run">Runs one seed.</param>
    /// <param name="totals">Returns the text that follows the results of several seeds.</param>
    public static void Define(Command command, Func<ParseResult, int, SeedResult> run, Func<string>? totals = null)
    {
        foreach (var option in (Option[])[Seed, Runs, TimeLimit, Trace, Brief, All, States])
            command.Options.Add(option);
        command.SetAction(parsed =>
        {
            var (count, failed) = (0, 0);
            var reached = ReachedStates.All.ToDictionary(state => state, _ => 0);
            foreach (var seed in SeedsOf(parsed))
            {
                var result = run(parsed, seed);
                Print(parsed, seed, result);
                count++;
                foreach (var state in ReachedStates.All.Where(result.Reached.Contains))
                    reached[state]++;
                failed += result.Violations.Count > 0 ? 1 : 0;
                if (failed > 0 && !parsed.GetValue(All))
                    return 1;
            }

            if (count > 1 && totals is not null)
                Console.Write(totals());

            // The nightly tier adds up these lines.
            foreach (var (state, runs) in parsed.GetValue(States) ? reached : [])
            {
                var remark = ReachedStates.Optional.Contains(state) ? " (optional)" : "";
                Console.WriteLine($"{runs,8} runs reached {state.GetType().Name}.{state}{remark}");
            }

            Console.WriteLine($"{count} runs from seed {parsed.GetValue(Seed)}, {failed} with violations");
            return failed > 0 ? 1 : 0;
        });
    }

    private static IEnumerable<int> SeedsOf(ParseResult parsed)
    {
        var (first, limit) = (parsed.GetValue(Seed), parsed.GetValue(TimeLimit));
        var runs = parsed.GetValue(Runs) ?? (limit is null ? 1 : int.MaxValue);
        var clock = Stopwatch.StartNew();
        for (var i = 0; i < runs && clock.Elapsed.TotalSeconds < (limit ?? int.MaxValue); i++)
            yield return first + i;
    }

    private static void Print(ParseResult parsed, int seed, SeedResult result)
    {
        var explains = result.Violations.Count > 0 && !parsed.GetValue(Brief);
        if (explains || parsed.GetValue(Trace))
            Console.WriteLine(string.Join(Environment.NewLine, result.Trace));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"seed {seed}: {result.Summary}, hash {result.Hash:x16}, {result.Violations.Count} violations"));
        foreach (var violation in result.Violations)
            Console.WriteLine(violation);
    }
}
