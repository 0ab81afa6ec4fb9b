using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Helm;

/// <summary>Runs the one container of a rendered pod, with its user, variables, mounts and probes.</summary>
internal sealed class Pod : IDisposable
{
    private static readonly TimeSpan Within = TimeSpan.FromMinutes(2);

    private readonly TempDirectory _point = new();
    private readonly JsonNode _container;
    private readonly string[] _environment;
    private readonly string _user;
    private readonly Process _process;

    public Pod(string name, JsonNode template, ImageRoot image, ServerPlace place, IEnumerable<string> mounts)
    {
        (Template, _user) = (template, template.Text("spec.securityContext.runAsUser"));
        _container = template.Items("spec.containers").Single();
        var variables = _container.Items("env").Select(variable => $"{variable["name"]}={ValueOf(variable, name)}");
        _environment = ["env", "--ignore-environment", "--chdir=/", "PATH=/usr/bin", .. variables];
        var start = place.Enter(new ProcessStartInfo(
            Path.Combine(PackagingScript.Source, "tests/Quoll.Interop/Helm/pod.sh"),
            [image.Path, _point.Path, _user, .. mounts, "--", .. _environment, .. _container.Texts("command")]));
        _process = Log.Start(start);
    }

    public JsonNode Template { get; }

    public OutputTail Log { get; } = new();

    private string FirstProcess => File.ReadAllText($"/proc/{_process.Id}/task/{_process.Id}/children").Trim();

    public Task<PackagingScript> ExecAsync(params string[] command) => PackagingScript.RunAsync(new ProcessStartInfo(
        "nsenter",
        [
            $"--target={FirstProcess}", "--mount", "--net", "--pid", "--root", $"--setuid={_user}", $"--setgid={_user}",
            .. _environment, .. command,
        ]));

    public async Task<bool> PassesAsync(string probe) =>
        (await ExecAsync(_container.Texts($"{probe}Probe.exec.command"))).ExitCode == 0;

    public async Task UntilPassesAsync(string probe)
    {
        // Until the server runs, the process may not be in its namespaces.
        await UntilSaidAsync("listening for clients");
        await Deadline.UntilAsync(Within, $"the {probe} probe", () => PassesAsync(probe), Log.ToString);
    }

    public Task UntilSaidAsync(string text) => Deadline.UntilAsync(Within, text, async () =>
    {
        if (_process.HasExited)
            Assert.Fail($"the pod has ended with exit code {await EndAsync()}\n{Log}");
        return Log.Whole.Contains(text, StringComparison.Ordinal);
    }, Log.ToString);

    /// <summary>Waits for the exit code 0.</summary>
    public async Task FinishAsync() => Assert.True(await EndAsync() == 0, $"{Log}");

    public Task StopAsync()
    {
        using var first = Process.GetProcessById(int.Parse(FirstProcess, CultureInfo.InvariantCulture));
        Signals.Terminate(first);
        return FinishAsync();
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        _point.Dispose();
    }

    private static string ValueOf(JsonNode variable, string name) =>
        variable.Text("valueFrom.fieldRef.fieldPath") == "metadata.name"
            ? name
            : variable.Text("value").Replace("$(POD_NAME)", name, StringComparison.Ordinal);

    private async Task<int> EndAsync()
    {
        await Deadline.UntilAsync(Within, "the pod's end", () => Task.FromResult(_process.HasExited), Log.ToString);
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken);
        CleanRoot.SkipIfNotPermitted(_process.ExitCode, $"{Log}");
        return _process.ExitCode;
    }
}
