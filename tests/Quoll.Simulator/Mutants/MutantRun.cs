using System.Diagnostics;

namespace Quoll.Simulator.Mutants;

/// <summary>
/// Tests the simulator: applies each mutant to a copy of the sources, builds it, and runs seeds until one has complaints. A mutant that is
/// not caught shows a gap in the checks. A mutant that few seeds show names unit tests instead.
/// </summary>
internal sealed class MutantRun(string root, int seeds, int seconds)
{
    private const int ProgramSeconds = 60;
    private const string Tests = "tests ";
    private static readonly string[] NotCopied = [".git", "artifacts", "bin", "obj"];
    private readonly string _scratch = Path.Combine(Path.GetTempPath(), "quoll-mutants");

    /// <summary>Runs the mutants whose names contain one of some texts, separated by commas. Returns how many were not caught.</summary>
    public int Run(string only)
    {
        var parts = only.Split(',');
        var mutants = Mutant.ReadAll(root)
            .Where(mutant => parts.Any(part => mutant.Name.Contains(part, StringComparison.Ordinal)))
            .ToList();
        var misfits = mutants.SelectMany(mutant => mutant.Misfits(root)).ToList();
        misfits.ForEach(Console.WriteLine);
        if (misfits.Count > 0)
            return misfits.Count;
        if (Directory.Exists(_scratch))
            Directory.Delete(_scratch, recursive: true);
        Copy(root, _scratch);
        var missed = 0;
        Console.WriteLine("| mutant | caught by | complaint |");
        Console.WriteLine("|---|---|---|");
        foreach (var mutant in mutants)
        {
            var restore = mutant.Apply(_scratch);
            var (catcher, complaint) = Judge(mutant.Arguments);
            restore();
            Console.WriteLine($"| {mutant.Name.Replace('-', ' ')} | {catcher ?? "-"} | {complaint} |");
            missed += catcher is null ? 1 : 0;
        }

        return missed;
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        foreach (var directory in Directory.EnumerateDirectories(from).Where(path => !NotCopied.Contains(Path.GetFileName(path))))
            Copy(directory, Path.Combine(to, Path.GetFileName(directory)));
    }

    private (string? Catcher, string Complaint) Judge(string arguments)
    {
        var needsTests = arguments.StartsWith(Tests, StringComparison.Ordinal);
        var project = needsTests ? "tests/Quoll.Tests" : "tests/Quoll.Simulator";
        var (built, said) = Start("dotnet", $"build -c Release {project} -v q -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false");
        if (!built)
            return (null, $"does not build: {said.Find(line => line.Contains("error", StringComparison.Ordinal))}");

        if (needsTests)
            return RunTests(arguments[Tests.Length..]);
        if (arguments.Length > 0)
            return RunSeeds(arguments, ProgramSeconds);

        // Some mutants show only with five servers, of which two are no quorum.
        var found = RunSeeds("--servers 3", seconds);
        return found.Catcher is null ? RunSeeds("--servers 5 --observers 1", seconds) : found;
    }

    private (string? Catcher, string Complaint) RunTests(string classes)
    {
        const string Failed = " [FAIL]";
        var program = Path.Combine(_scratch, "artifacts/bin/Quoll.Tests/release/Quoll.Tests");
        var (_, lines) = Start(program, $"-noColor -stopOnFail -class Quoll.Tests.{classes}");
        var failure = lines.Find(line => line.EndsWith(Failed, StringComparison.Ordinal));
        return failure is null ? (null, "nothing") : ("a test", failure[..^Failed.Length].Trim());
    }

    private (string? Catcher, string Complaint) RunSeeds(string what, int length)
    {
        var program = Path.Combine(_scratch, "artifacts/bin/Quoll.Simulator/release/Quoll.Simulator");
        var time = what.Contains("--seconds", StringComparison.Ordinal) ? "" : $"--seconds {length} ";
        var (passed, lines) = Start(program, $"{what} {time}--runs {seeds} --brief");
        var last = lines.FindLastIndex(line => line.StartsWith("seed ", StringComparison.Ordinal));
        if (passed || last < 0)
            return (null, passed ? "nothing" : string.Join(' ', lines.TakeLast(3)));
        return (lines[last].Split(':')[0], $"{lines.Skip(last + 1).FirstOrDefault() ?? "no complaint"} ({what})");
    }

    private (bool Succeeded, List<string> Output) Start(string program, string arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _scratch,
            RedirectStandardOutput = true,
        })!;
        var lines = process.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).ToList();
        process.WaitForExit();
        return (process.ExitCode == 0, lines);
    }
}
