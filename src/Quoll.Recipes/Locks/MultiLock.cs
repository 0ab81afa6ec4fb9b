using Quoll.Client;
using Quoll.Recipes.LockLine;

namespace Quoll.Recipes;

/// <summary>Several locks that are acquired together or not at all.</summary>
/// <remarks>
/// The locks are always acquired in the order of their paths, so that two clients that want the same locks cannot deadlock.
/// </remarks>
public sealed class MultiLock
{
    private readonly DistributedLock[] _locks;
    private readonly TimeProvider _time;

    /// <param name="client">The client whose session holds the locks.</param>
    /// <param name="paths">The locks' paths. Duplicates count once. If the recipe creates one of these
    /// znodes, the server deletes it after its last use. To store data there safely, create it first.</param>
    /// <param name="options">The contender's identity, and the style of its znodes' names.</param>
    public MultiLock(ZooKeeperClient client, IEnumerable<string> paths, LockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        _time = client.Options.TimeProvider;
        _locks = [.. paths.Distinct().Order(StringComparer.Ordinal).Select(path => new DistributedLock(client, path, options))];
        if (_locks.Length == 0)
            throw new ArgumentException("At least one path is required.", nameof(paths));
    }

    /// <summary>Waits for all locks. If that fails, releases those that it has acquired.</summary>
    /// <inheritdoc cref="DistributedLock.AcquireAsync" path="/exception"/>
    public async ValueTask<MultiLockHandle> AcquireAsync(CancellationToken cancellationToken = default) =>
        (await TryAcquireAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Tries to acquire all locks within a time limit; by default, only if all are free.</summary>
    /// <returns>The locks, or null if others hold one of them.</returns>
    /// <inheritdoc cref="DistributedLock.AcquireAsync" path="/exception"/>
    public async ValueTask<MultiLockHandle?> TryAcquireAsync(TimeSpan wait = default, CancellationToken cancellationToken = default)
    {
        var begun = _time.GetTimestamp();
        while (true)
        {
            var handle = await TakeAsync(begun, wait, cancellationToken).ConfigureAwait(false);
            if (handle?.Handles.Any(taken => taken.IsLost) != true)
                return handle;

            // An earlier lock was lost during the wait for a later one. Release all, and start again.
            await handle.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask<MultiLockHandle?> TakeAsync(long begun, TimeSpan wait, CancellationToken cancellation)
    {
        var handle = new MultiLockHandle();
        try
        {
            foreach (var one in _locks)
            {
                var left = Waiting.Left(wait, _time.GetElapsedTime(begun));
                if (await one.TryAcquireAsync(left, cancellation).ConfigureAwait(false) is not { } taken)
                {
                    await handle.DisposeAsync().ConfigureAwait(false);
                    return null;
                }

                handle.Add(taken);
            }

            return handle;
        }
        catch
        {
            await handle.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}

/// <summary>Several locks that are held until the handle is disposed of.</summary>
public sealed class MultiLockHandle : IAsyncDisposable
{
    private readonly List<LockHandle> _handles = [];
    private readonly List<CancellationTokenRegistration> _registrations = [];
    private readonly CancellationTokenSource _lost = new();

    internal MultiLockHandle() => Lost = _lost.Token;

    /// <summary>The locks, in the order of their paths.</summary>
    public IReadOnlyList<LockHandle> Handles => _handles;

    /// <summary>Fires when one of the locks is lost or may be lost; see <see cref="LockHandle.Lost"/>.</summary>
    public CancellationToken Lost { get; }

    /// <summary>Releases all locks, the last one first. Never fails; see <see cref="LockHandle.DisposeAsync"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        // Does not wait for callbacks, since a callback may be the caller.
        foreach (var registration in _registrations)
            registration.Unregister();

        // The server deletes the znodes in the order of the calls.
        await Task.WhenAll(Enumerable.Reverse(_handles).Select(handle => handle.DisposeAsync().AsTask()))
            .ConfigureAwait(false);
    }

    internal void Add(LockHandle handle)
    {
        _handles.Add(handle);
        _registrations.Add(handle.Lost.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), _lost));
    }
}
