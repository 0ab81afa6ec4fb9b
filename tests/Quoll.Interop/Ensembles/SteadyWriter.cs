using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Interop.Ensembles;

/// <summary>
/// A client that holds a lock, and keeps changes under way. Each needs the version that the one before leaves.
/// </summary>
internal sealed class SteadyWriter : IAsyncDisposable
{
    private const int AtOnce = 20;
    private readonly ZooKeeperClient _client;
    private readonly LockHandle _held;
    private readonly string _path;
    private readonly Task _writing;
    private volatile bool _isDone;
    private volatile int _written;

    private SteadyWriter(ZooKeeperClient client, LockHandle held, string path)
    {
        (_client, _held, _path) = (client, held, path);
        _writing = WriteAsync();
    }

    /// <summary>The server that the client is connected to.</summary>
    public string? Server => _client.State.Server;

    public static async Task<SteadyWriter> BeginAsync(string addresses)
    {
        var client = await ZooKeeperClient.ConnectAsync(addresses);
        var path = $"/{Guid.NewGuid():N}";
        await client.CreateAsync(path);
        return new SteadyWriter(client, await new DistributedLock(client, $"{path}-lock").AcquireAsync(), path);
    }

    /// <summary>Waits for further changes. Throws if one has failed, or if the lock is lost.</summary>
    public async Task AssertGoesOnAsync()
    {
        var before = _written;
        await Recipes.Faults.UntilAsync("further changes", () => _written > before + AtOnce || _writing.IsCompleted);
        if (_writing.IsCompleted)
            await _writing;
        Assert.False(_held.Lost.IsCancellationRequested);
    }

    public async ValueTask DisposeAsync()
    {
        _isDone = true;
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
    }

    private async Task WriteAsync()
    {
        while (!_isDone)
        {
            var versions = Enumerable.Range(_written, AtOnce);
            await Task.WhenAll(versions.Select(version => _client.SetAsync(_path, "x", version).AsTask()));
            _written += AtOnce;
        }
    }
}
