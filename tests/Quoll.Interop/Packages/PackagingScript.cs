using System.Diagnostics;
using Quoll.Interop.Docs;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>One run of a script of <c>packaging</c>, with the published program.</summary>
internal sealed record PackagingScript(int ExitCode, string Output, string Errors)
{
    private static readonly TimeSpan EndsWithin = TimeSpan.FromMinutes(15);

    /// <summary>The repository's directory.</summary>
    public static string Source { get; } = NewUser.Root;

    /// <param name="script">The script, below <c>packaging</c>.</param>
    /// <param name="configuration">The directory of <c>zoo.cfg</c>.</param>
    /// <param name="arguments">The script's arguments.</param>
    public static Task<PackagingScript> RunAsync(string script, string configuration, params string[] arguments)
    {
        var command = new ProcessStartInfo(Path.Combine(Source, "packaging", script), arguments);
        command.Environment["ZOOCFGDIR"] = configuration;
        command.Environment["ZOO_LOG_DIR"] = Path.Combine(configuration, "logs");
        command.Environment["QUOLL"] = ServerCommand.QuollProgram;
        return RunAsync(command);
    }

    /// <summary>Runs any command.</summary>
    public static async Task<PackagingScript> RunAsync(ProcessStartInfo command, TimeSpan? endsWithin = null)
    {
        // A file for the output: a server that the script starts would keep a pipe open.
        using var directory = new TempDirectory();
        var (output, errors) = (directory.File("output"), directory.File("output.errors"));
        var start = new ProcessStartInfo(
            "/bin/sh", ["-c", "exec \"$@\" > \"$0\" 2> \"$0.errors\"", output, command.FileName, .. command.ArgumentList]);
        foreach (var (name, value) in command.Environment)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(endsWithin ?? EndsWithin);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        return new PackagingScript(
            process.ExitCode, await File.ReadAllTextAsync(output, timeout.Token), await File.ReadAllTextAsync(errors, timeout.Token));
    }

    /// <summary>Checks that the script succeeded, and returns its output.</summary>
    public string Success() => ExitCode == 0 ? Output : throw new InvalidOperationException($"exit code {ExitCode}\n{Output}\n{Errors}");
}
