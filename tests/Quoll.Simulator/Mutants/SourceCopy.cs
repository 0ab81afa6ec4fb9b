using System.Diagnostics;

namespace Quoll.Simulator.Mutants;

/// <summary>The exit code and the lines of a program that has ended.</summary>
internal sealed record ProgramOutput(int ExitCode, List<string> Lines);

/// <summary>A temporary copy of the repository, in which mutants are built and run.</summary>
internal sealed class SourceCopy : IDisposable
{
    private static readonly string[] NotCopied = [".git", "artifacts", "bin", "obj", "node_modules", "quoll-data"];

    public SourceCopy(string source) => Copy(source, Root);

    public string Root { get; } = Directory.CreateTempSubdirectory("quoll-mutants-").FullName;

    /// <summary>Builds a project of <c>tests</c> without a mutant. Returns the first error, or null.</summary>
    public Task<string?> BuildOriginalAsync(string project, CancellationToken stop) =>
        BuildAsync($"tests/{project}", stop);

    /// <summary>
    /// Compiles only the libraries that the mutant changes, and puts them into a copy of the project's original build.
    /// Returns the first error, or null.
    /// </summary>
    public async Task<string?> BuildMutantAsync(string project, Mutant mutant, CancellationToken stop)
    {
        var target = OutputOf(project, "mutant");
        Copy(OutputOf(project, "release"), target);
        var restore = mutant.Apply(Root);
        try
        {
            foreach (var library in mutant.Places.Select(place => place.File.Split('/')[1]).Distinct())
            {
                if (await BuildAsync($"src/{library} --no-restore --no-dependencies", stop) is { } error)
                    return error;
                CopyFile(Path.Combine(OutputOf(library, "release"), $"{library}.dll"), target);
            }

            return null;
        }
        finally
        {
            restore();
        }
    }

    /// <summary>Runs a project with the mutant that was built last.</summary>
    public Task<ProgramOutput> RunMutantAsync(string project, string arguments, CancellationToken stop) =>
        RunAsync(Path.Combine(OutputOf(project, "mutant"), project), arguments, stop);

    /// <summary>Runs the build of a project that has no mutant.</summary>
    public Task<ProgramOutput> RunOriginalAsync(string project, string arguments, CancellationToken stop) =>
        RunAsync(Path.Combine(OutputOf(project, "release"), project), arguments, stop);

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from))
            CopyFile(file, to);
        foreach (var directory in new DirectoryInfo(from).EnumerateDirectories().Where(each => !NotCopied.Contains(each.Name)))
            Copy(directory.FullName, Path.Combine(to, directory.Name));
    }

    private static void CopyFile(string file, string directory) =>
        File.Copy(file, Path.Combine(directory, Path.GetFileName(file)), overwrite: true);

    private async Task<string?> BuildAsync(string arguments, CancellationToken stop)
    {
        const string Options = "-c Release -v q -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false";
        var build = await RunAsync("dotnet", $"build {arguments} {Options}", stop);
        if (build.ExitCode == 0)
            return null;
        return build.Lines.Find(line => line.Contains("error", StringComparison.Ordinal))
            ?? $"exit code {build.ExitCode}";
    }

    private string OutputOf(string project, string build) => Path.Combine(Root, "artifacts/bin", project, build);

    private async Task<ProgramOutput> RunAsync(string program, string arguments, CancellationToken stop)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Root,
            RedirectStandardOutput = true,
        })!;
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync(stop).WaitAsync(stop);
            await process.WaitForExitAsync(stop);
            return new ProgramOutput(process.ExitCode, [.. output.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)]);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }
}
