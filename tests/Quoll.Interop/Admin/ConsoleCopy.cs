using System.Diagnostics;
using Quoll.Interop.Admin;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

[assembly: AssemblyFixture(typeof(ConsoleCopy))]

namespace Quoll.Interop.Admin;

/// <summary>A copy of the console's sources, with the packages that they need. All tests share it.</summary>
public sealed class ConsoleCopy : IDisposable
{
    private const string Install = """
        cd "$0"
        tar --create --exclude=node_modules --exclude=dist --directory "$1" . | tar --extract
        npm ci --no-audit --no-fund
        """;

    private readonly TempDirectory _directory = new();
    private readonly Lazy<Task> _installation;
    private readonly Lazy<Task> _compilation;

    public ConsoleCopy()
    {
        _installation = new(InstallOnceAsync);
        _compilation = new(() => NpmAsync("run", "compile"));
    }

    public static string Source => System.IO.Path.Combine(PackagingScript.Source, "src/Quoll.Console");

    public string Path => _directory.Path;

    /// <summary>Makes the copy, unless that is done. If npm cannot install the packages, the test fails.</summary>
    public Task InstallAsync() => _installation.Value;

    /// <summary>Compiles the browser's scripts to <c>node_modules/.cache/compiled</c>, unless that is done.</summary>
    public Task CompileAsync() => _compilation.Value;

    /// <summary>Runs a command of npm, which must succeed.</summary>
    public async Task NpmAsync(params string[] arguments)
    {
        await InstallAsync();
        await RunAsync("cd \"$0\" && exec npm \"$@\"", [Path, .. arguments]);
    }

    public void Dispose() => _directory.Dispose();

    private static async Task<string> RunAsync(string script, params string[] arguments) =>
        (await PackagingScript.RunAsync(new ProcessStartInfo("/bin/sh", ["-euc", script, .. arguments]))).Success();

    private async Task InstallOnceAsync()
    {
        Prerequisites.Require("node", "npm");
        var node = Version.Parse(await RunAsync("node --print process.versions.node"));
        var isSupported = node is { Major: 20, Minor: >= 19 } || node >= new Version(22, 12);
        Assert.SkipUnless(isSupported, $"the console's tools need Node 20.19, or 22.12 or newer; this machine has {node}");
        await RunAsync(Install, Path, Source);
    }
}
