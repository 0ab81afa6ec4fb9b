using System.Text;
using Quoll.Client;
using Quoll.Recipes.LockLine;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes;

/// <summary>A reader-writer lock. It is held by one writer or by any number of readers, in the order in which they came.</summary>
/// <remarks>
/// A reader waits for earlier writers, and a writer for all earlier contenders. Nobody waits for later ones, so neither readers nor writers
/// starve. In all else, the lock works as a <see cref="DistributedLock"/>. A <see cref="DistributedLock"/> on the same path counts as a
/// writer, except for Curator's readers. Curator's <c>InterProcessReadWriteLock</c> and kazoo's <c>ReadLock</c> and <c>WriteLock</c> can
/// use the same path; see <see cref="LockOptions.NameStyle"/>.
/// </remarks>
public sealed class ReadWriteLock
{
    private readonly ZooKeeperClient _client;
    private readonly QueuePlan _read;
    private readonly QueuePlan _write;

    /// <inheritdoc cref="DistributedLock(ZooKeeperClient, string, LockOptions?)"/>
    public ReadWriteLock(ZooKeeperClient client, string path, LockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.ValidateBelowRoot(path);
        options ??= new LockOptions();
        _client = client;
        _read = new QueuePlan(path, QueueKind.Shared, options.NameStyle, Encoding.UTF8.GetBytes(options.Identity));
        _write = _read with { Kind = QueueKind.Exclusive, IsAmongReaders = true };
    }

    /// <summary>The znode below which contenders queue.</summary>
    public string Path => _read.Path;

    /// <summary>Acquires the lock for reading. Waits until no writer is ahead.</summary>
    /// <inheritdoc cref="DistributedLock.AcquireAsync" path="/exception"/>
    public async ValueTask<LockHandle> AcquireReadAsync(CancellationToken cancellationToken = default) =>
        new((await Place.QueueAsync(_client, _read, cancellationToken).ConfigureAwait(false))!);

    /// <summary>Acquires the lock for writing. Waits until nobody is ahead.</summary>
    /// <inheritdoc cref="DistributedLock.AcquireAsync" path="/exception"/>
    public async ValueTask<LockHandle> AcquireWriteAsync(CancellationToken cancellationToken = default) =>
        new((await Place.QueueAsync(_client, _write, cancellationToken).ConfigureAwait(false))!);

    /// <summary>
    /// Tries to acquire the lock for reading within a time limit; by default, only if no writer holds it or waits for it.
    /// </summary>
    /// <returns>The lock, or null if others hold it.</returns>
    /// <inheritdoc cref="DistributedLock.AcquireAsync" path="/exception"/>
    public async ValueTask<LockHandle?> TryAcquireReadAsync(TimeSpan wait = default, CancellationToken cancellationToken = default) =>
        await Waiting.TryAsync(_client, _read, wait, cancellationToken).ConfigureAwait(false) is { } place ? new LockHandle(place) : null;

    /// <summary>Tries to acquire the lock for writing within a time limit; by default, only if the lock is free.</summary>
    /// <returns>The lock, or null if others hold it.</returns>
    /// <inheritdoc cref="DistributedLock.AcquireAsync" path="/exception"/>
    public async ValueTask<LockHandle?> TryAcquireWriteAsync(TimeSpan wait = default, CancellationToken cancellationToken = default) =>
        await Waiting.TryAsync(_client, _write, wait, cancellationToken).ConfigureAwait(false) is { } place ? new LockHandle(place) : null;

    /// <summary>Returns the contenders that hold the lock and those that wait for it, readers and writers, in their order.</summary>
    /// <exception cref="RequestTimeoutException">The client has had no session for its request timeout.</exception>
    public ValueTask<IReadOnlyList<LockContender>> GetContendersAsync(CancellationToken cancellationToken = default) =>
        Contenders.ListAsync(_client.RetryUntilTimeout(cancellationToken), Path, QueueKind.Exclusive);
}
