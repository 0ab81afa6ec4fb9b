using Quoll.Interop.Servers;

namespace Quoll.Interop.Compare;

/// <summary>One server of each kind, which the tests of a class share. Each starts when a test needs it.</summary>
public sealed class ServerPair : IAsyncDisposable
{
    private readonly Dictionary<ServerKind, ServerProcess> _servers = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Values)
            await server.DisposeAsync();
    }

    internal async Task<RawClient> OpenAsync(ServerKind kind)
    {
        if (!_servers.TryGetValue(kind, out var server))
            _servers[kind] = server = await ServerProcess.StartAsync(kind);
        return await RawClient.OpenAsync(server.Port);
    }
}
