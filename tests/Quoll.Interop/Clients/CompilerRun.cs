using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Clients;

/// <summary>Compiles C and Go programs where the tests run, so that they link to the libraries that are installed there.</summary>
internal static class CompilerRun
{
    public static Task CAsync(string source, string program)
    {
        Prerequisites.Require("/usr/include/zookeeper");
        return RunAsync(new ProcessStartInfo(
            "gcc",
            ["-std=c11", "-D_GNU_SOURCE", "-DTHREADED", "-Wall", "-Werror", "-o", program, source, "-lzookeeper_mt", "-lpthread"]));
    }

    /// <summary>Compiles a library that can be preloaded into any program.</summary>
    public static Task LibraryAsync(string source, string library) => RunAsync(new ProcessStartInfo(
        "gcc", ["-std=c11", "-D_GNU_SOURCE", "-Wall", "-Werror", "-shared", "-fPIC", "-o", library, source, "-ldl"]));

    public static Task GoAsync(string source, string program)
    {
        // Debian installs the sources of Go libraries here, and builds without modules.
        Prerequisites.Require("/usr/share/gocode/src/github.com/samuel/go-zookeeper");
        var build = new ProcessStartInfo("go", ["build", "-o", program, source]);
        build.Environment["GO111MODULE"] = "off";
        build.Environment["GOFLAGS"] = string.Empty;
        build.Environment["GOPATH"] = "/usr/share/gocode";
        build.Environment["GOCACHE"] = Path.Combine(Path.GetTempPath(), $"quoll-go-cache-{Environment.UserName}");
        return RunAsync(build);
    }

    private static async Task RunAsync(ProcessStartInfo command)
    {
        using var compiler = ClientProgram.StartBuild(command);
        await compiler.FinishAsync();
    }
}
