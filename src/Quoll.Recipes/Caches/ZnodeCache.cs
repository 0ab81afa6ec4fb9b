using System.Runtime.CompilerServices;
using Quoll.Client;

namespace Quoll.Recipes;

/// <summary>A local cache of one znode, kept up to date by watches. Reading it costs no request.</summary>
/// <remarks>
/// The cache starts reading when it is created. It follows the znode over lost connections and ended sessions until the cache or its client
/// is disposed of. The znode need not exist. The cache may skip a value if the next change follows quickly, but never misses the last one.
/// It is a <see cref="TreeCache"/> of one znode, with two watches: each change costs one or two requests, and the server also sends events
/// for changes below the znode.
/// </remarks>
public sealed class ZnodeCache : IAsyncDisposable
{
    private static readonly TreeCacheOptions OneOnly = new() { MaxDepth = 0, WatchesEachToo = true };
    private readonly TreeCache _cache;

    /// <param name="client">The client that reads the znode.</param>
    /// <param name="path">The znode's path.</param>
    public ZnodeCache(ZooKeeperClient client, string path) => _cache = new TreeCache(client, path, OneOnly);

    /// <summary>The znode's path.</summary>
    public string Path => _cache.Path;

    /// <summary>
    /// Completes when the cache has read the znode for the first time, even if the znode does not exist. Fails if the server refuses the
    /// read, or if the cache or its client is disposed of.
    /// </summary>
    public Task Ready => _cache.Ready;

    /// <summary>The znode as last read; null if it does not exist, and before <see cref="Ready"/>.</summary>
    public Znode? Current => _cache.Snapshot.Root?.AsZnode();

    /// <inheritdoc cref="TreeCache.IsFresh"/>
    public bool IsFresh => _cache.IsFresh;

    /// <summary>
    /// Returns the znode when the cache has read it for the first time, and again after each change; null while the znode does not exist. A
    /// slow reader receives only the latest. The stream ends when the cache or its client is disposed of.
    /// </summary>
    public async IAsyncEnumerable<Znode?> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var snapshot in _cache.ObserveSnapshotsAsync(cancellationToken).ConfigureAwait(false))
            yield return snapshot.Root?.AsZnode();
    }

    /// <summary>Stops reading, and ends the streams.</summary>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();
}
