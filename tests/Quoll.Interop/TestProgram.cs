using Quoll.Interop.Frameworks;
using Quoll.Interop.Recipes;
using Quoll.Interop.Search;
using Quoll.Interop.Servers;
using Quoll.Interop.Sessions;
using Xunit.MicrosoftTestingPlatform;
using Xunit.Runner.InProc.SystemConsole;

namespace Quoll.Interop;

/// <summary>The program of the tests. It runs them, a role that needs its own process, or a search.</summary>
internal static class TestProgram
{
    /// <summary>The path of this program.</summary>
    public static string File => Path.Combine(AppContext.BaseDirectory, "Quoll.Interop");

    public static async Task<int> Main(string[] arguments)
    {
        if (arguments is [HolderProgram.Verb, var connectionString, var seconds])
            return await HolderProgram.RunAsync(connectionString, seconds);
        if (arguments is [BurdenedProgram.Verb, var scene, var address, .. var tlsFiles])
            return BurdenedProgram.Run(scene, address, tlsFiles);
        if (arguments is [HungHostProgram.Verb, var server])
            return HungHostProgram.Run(server);
        if (arguments is [MemorySearch.Verb, ..])
            return await MemorySearch.RunAsync(arguments);

        MachineSettings.Replace();

        // The programs that tests start live only for seconds, and would spend most of them on recompiling hot code.
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCounting", "0");
        Environment.SetEnvironmentVariable("DOTNET_EnableWriteXorExecute", "0");

        // No debugger or tracer attaches to them.
        Environment.SetEnvironmentVariable("DOTNET_EnableDiagnostics", "0");

        // Their idle threads would keep a processor busy for a while before they sleep.
        Environment.SetEnvironmentVariable("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", "0");

        // "dotnet test" and editors pass one of these options.
        return arguments.ContainsAny("--server", "--internal-msbuild-node")
            ? await TestPlatformTestFramework.RunAsync(arguments, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
            : await ConsoleRunner.Run(arguments);
    }
}
