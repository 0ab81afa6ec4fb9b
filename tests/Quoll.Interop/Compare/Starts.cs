using Quoll.Interop.Servers;

namespace Quoll.Interop.Compare;

/// <summary>Starts a stopped server, and observes the result.</summary>
internal static class Starts
{
    /// <summary>Fails if the server does not start. Returns true if it has the znode.</summary>
    public static async Task<bool> StartsWithAsync(ServerProcess server, string path)
    {
        await server.StartAsync();
        using var client = await RawClient.OpenAsync(server.Port);
        return await client.ExistsAsync(path);
    }

    public static async Task AssertRefusesAsync(ServerProcess server, string reason)
    {
        server.Begin();
        Assert.NotEqual(0, await server.EndAsync());
        Assert.True(server.WholeOutput.Contains(reason, StringComparison.Ordinal), server.Output);
    }
}
