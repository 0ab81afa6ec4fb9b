using System.Diagnostics;
using System.Globalization;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>A process with the image's files, as <c>docker run</c> starts it.</summary>
internal sealed class Container : IAsyncDisposable
{
    private readonly TempDirectory _point = new();
    private readonly OutputTail _output = new();
    private readonly string[] _environment;
    private readonly Process _process;
    private readonly int _user;

    private Container(ImageRoot image, string[] environment, string files, ServerPlace place, int user, string[] command)
    {
        (_environment, _user) = (environment, user);
        var start = place.Enter(CleanRoot.Enter(image.Path, _point, files, user, ["env", .. environment, .. command]));
        _process = _output.Start(start);
    }

    /// <summary>Starts the image's entry point.</summary>
    /// <param name="image">The image.</param>
    /// <param name="place">The container's network.</param>
    /// <param name="variables">The variables given to the container.</param>
    /// <param name="user">The user's number.</param>
    /// <param name="files">A directory that the container finds at <c>/mnt</c>.</param>
    /// <param name="command">The command, instead of the image's entry point, as in manifests for Kubernetes; or null.</param>
    public static async Task<Container> RunAsync(
        ImageRoot image, ServerPlace place, string[] variables, int user = 0, string? files = null, string[]? command = null)
    {
        var configuration = await image.ConfigurationAsync();
        string[] environment =
        [
            "--ignore-environment", $"--chdir={configuration.GetProperty("WorkingDir").GetString()}", .. Words("Env"), .. variables,
        ];
        return new Container(image, environment, files ?? image.Path, place, user, command ?? [.. Words("Entrypoint"), .. Words("Cmd")]);

        string[] Words(string name) => [.. configuration.GetProperty(name).EnumerateArray().Select(word => word.GetString()!)];
    }

    /// <summary>Runs a line of a shell in the container, as a probe does.</summary>
    public async Task<PackagingScript> ExecAsync(string line)
    {
        if (FirstProcess() is not { } first || !File.Exists($"/proc/{first}/root/docker-entrypoint.sh"))
            return new PackagingScript(-1, "", "the container has not started");
        return await PackagingScript.RunAsync(new ProcessStartInfo("nsenter",
        [
            $"--target={first}", "--mount", "--uts", "--net", "--pid", "--root", $"--setuid={_user}", $"--setgid={_user}",
            "env", .. _environment, "/bin/bash", "-c", line,
        ]));
    }

    /// <summary>Waits until a line of a shell succeeds in the container.</summary>
    public Task UntilAsync(string line) => Deadline.UntilAsync(TimeSpan.FromSeconds(60), line, async () =>
    {
        CleanRoot.SkipIfNotPermitted(_process.HasExited ? _process.ExitCode : 0, $"{_output}");
        return (await ExecAsync(line)).ExitCode == 0;
    }, _output.ToString);

    /// <summary>Stops the container as <c>docker stop</c> does. Returns its exit code, and how long it took.</summary>
    public async Task<(int ExitCode, TimeSpan Took)> StopAsync()
    {
        var started = Stopwatch.GetTimestamp();
        var first = FirstProcess() ?? throw new InvalidOperationException($"the container has ended\n{_output}");
        Signals.Terminate(Process.GetProcessById(first));
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (_process.ExitCode, Stopwatch.GetElapsedTime(started));
    }

    public async ValueTask DisposeAsync()
    {
        // A server that has changed its user survives the process that made its namespaces.
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync(CancellationToken.None);
        _process.Dispose();
        _point.Dispose();
    }

    // The container's process number 1 is the only child of the process that made its namespaces.
    private int? FirstProcess()
    {
        try
        {
            var children = File.ReadAllText($"/proc/{_process.Id}/task/{_process.Id}/children").Trim();
            return int.TryParse(children, NumberStyles.None, CultureInfo.InvariantCulture, out var first) ? first : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
