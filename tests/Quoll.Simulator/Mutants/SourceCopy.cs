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

    /// <summary>Builds a project of <c>tests</c>. Returns the first error, or null.</summary>
    public async Task<string?> BuildAsync(string project, bool restores, CancellationToken stop)
    {
        var arguments = $"build -c Release tests/{project} -v q -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false";
        var build = await RunAsync("dotnet", restores ? arguments : arguments + " --no-restore", stop);
        if (build.ExitCode == 0)
            return null;
        return build.Lines.Find(line => line.Contains("error", StringComparison.Ordinal)) ?? $"exit code {build.ExitCode}";
    }

    /// <summary>Keeps the present build of a project for <see cref="RunOriginalAsync"/>.</summary>
    public void KeepOriginal(string project) => Copy(OutputOf(project, "release"), OutputOf(project, "original"));

    /// <summary>Runs the last build of a project.</summary>
    public Task<ProgramOutput> RunBuiltAsync(string project, string arguments, CancellationToken stop) =>
        RunAsync(Path.Combine(OutputOf(project, "release"), project), arguments, stop);

    /// <summary>Runs the build of a project that has no mutant.</summary>
    public Task<ProgramOutput> RunOriginalAsync(string project, string arguments, CancellationToken stop) =>
        RunAsync(Path.Combine(OutputOf(project, "original"), project), arguments, stop);

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        foreach (var directory in new DirectoryInfo(from).EnumerateDirectories().Where(each => !NotCopied.Contains(each.Name)))
            Copy(directory.FullName, Path.Combine(to, directory.Name));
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
