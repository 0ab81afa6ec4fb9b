using Quoll.Client;

namespace Quoll.EmbeddedHost;

/// <summary>Starts and stops a host many times in one process, as a test suite does.</summary>
internal static class Restarts
{
    /// <summary>
    /// Prints the version of a znode, the open descriptors and the bytes of the heap after each stop.
    /// </summary>
    public static async Task RunAsync(int count, Func<WebApplication> build)
    {
        for (var i = 0; i < count; i++)
        {
            var version = await RunOnceAsync(build);
            var heap = GC.GetTotalMemory(forceFullCollection: true);
            Console.WriteLine($"stopped: {version} {Directory.GetFileSystemEntries("/proc/self/fd").Length} {heap}");
        }
    }

    // The client is used before the host starts, as for a migration of data.
    private static async Task<int> RunOnceAsync(Func<WebApplication> build)
    {
        await using var app = build();
        var written = await app.Services.GetRequiredService<ZooKeeperClient>().SetAsync("/", "value");
        await app.StartAsync();
        await app.StopAsync();
        return written.Version;
    }
}
