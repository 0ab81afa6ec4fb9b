using Medallion.Threading;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Threading;

/// <summary>Distributed locks, reader-writer locks and semaphores by their names, with the interfaces of the package
/// <c>DistributedLock.Core</c>. In place of a provider for Redis or SQL, create this one.</summary>
/// <remarks>A lock is a <see cref="DistributedLock"/> of <c>Quoll.Recipes</c>, a reader-writer lock a <see cref="ReadWriteLock"/>, and a
/// semaphore a <see cref="DistributedSemaphore"/>. A lock and a reader-writer lock with the same name exclude each other.</remarks>
public sealed class ZooKeeperLockProvider : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    private readonly ZooKeeperClient _client;
    private readonly string _path;

    /// <param name="client">The client whose session holds the locks.</param>
    /// <param name="path">The znode below which the locks are; created if it does not exist.</param>
    public ZooKeeperLockProvider(ZooKeeperClient client, string path = "/locks")
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(path);
        (_client, _path) = (client, path.TrimEnd('/'));
    }

    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name)
    {
        var recipe = new DistributedLock(_client, PathOf(name));
        return new NamedLock(name, new Acquisition(name, recipe.AcquireAsync, recipe.TryAcquireAsync));
    }

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name)
    {
        var recipe = new ReadWriteLock(_client, PathOf(name));
        return new NamedReaderWriterLock(
            name, new Acquisition(name, recipe.AcquireReadAsync, recipe.TryAcquireReadAsync),
            new Acquisition(name, recipe.AcquireWriteAsync, recipe.TryAcquireWriteAsync));
    }

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount)
    {
        var recipe = new DistributedSemaphore(_client, PathOf(name), maxCount);
        return new NamedSemaphore(name, maxCount, new Acquisition(name, recipe.AcquireAsync, recipe.TryAcquireAsync));
    }

    // Names may have characters that paths cannot have.
    private string PathOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var escaped = name.Length == 0 ? "%" : Uri.EscapeDataString(name);
        return $"{_path}/{(escaped is "." or ".." ? escaped.Replace(".", "%2E", StringComparison.Ordinal) : escaped)}";
    }
}
