using Quoll.Interop.Servers;

[assembly: AssemblyFixture(typeof(ClassArchive))]

namespace Quoll.Interop.Servers;

/// <summary>
/// The classes of Apache's server in the form that Java keeps in memory. With this file, a server starts with a third less processor time.
/// The first run of the tests after a build writes it.
/// </summary>
public sealed class ClassArchive : IAsyncLifetime
{
    private static readonly string File = Path.Combine(AppContext.BaseDirectory, $"apache-{ApacheRelease.Version}.jsa");

    /// <summary>The flags for Java.</summary>
    internal static string[] Flags => System.IO.File.Exists(File) ? [$"-XX:SharedArchiveFile={File}"] : [];

    public async ValueTask InitializeAsync()
    {
        if (System.IO.File.Exists(File) || !ServerCommand.ForApache.AreMet)
            return;
        await using var server = ServerProcess.Create(
            ServerKind.Apache, environment: new Dictionary<string, string> { ["JDK_JAVA_OPTIONS"] = $"-XX:ArchiveClassesAtExit={File}" });

        // An ensemble of one server also uses the classes of a server that stands alone.
        var (quorum, election) = (LoopbackPorts.Free(), LoopbackPorts.Free());
        server.Configure(["standaloneEnabled=false", "initLimit=10", "syncLimit=5", $"server.1=127.0.0.1:{quorum}:{election}"]);
        await System.IO.File.WriteAllTextAsync(Path.Combine(server.DataDirectory, "myid"), "1");
        await server.StartAsync();
        await server.StopAsync();
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
