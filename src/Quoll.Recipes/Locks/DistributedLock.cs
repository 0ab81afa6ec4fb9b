using System.Text;
using Quoll.Client;
using Quoll.Recipes.LockLine;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes;

/// <summary>
/// A distributed lock (mutex). Contenders queue at a path, and hold the lock one after the other, in the order in which they came.
/// </summary>
/// <remarks>
/// <para>The lock is not re-entrant and belongs to no thread: a program holds it as long as it has the handle, and each call queues
/// separately.</para>
/// <para>A contender keeps its place if its connection is lost. If its session ends, it queues again, at the end. If the call is cancelled,
/// it leaves the queue, even if no server can be reached at that moment. The path is created as a container if it does not exist. Curator's
/// <c>InterProcessMutex</c> and kazoo's <c>Lock</c> on the same path respect this lock, and this lock respects them; see
/// <see cref="LockOptions.NameStyle"/>.</para>
/// <para>Thousands of waiters in one process can delay its heartbeats, so let such tasks take a
/// <see cref="SemaphoreSlim"/> first.</para>
/// </remarks>
public sealed class DistributedLock
{
    private readonly ZooKeeperClient _client;
    private readonly QueuePlan _plan;

    /// <param name="client">The client whose session holds the lock.</param>
    /// <param name="path">The znode below which contenders queue; the same for all.
    /// If the recipe creates this znode, the server deletes it after its last use. To store data there safely,
    /// create it first. Missing ancestors are created as persistent znodes, unless
    /// <see cref="ZooKeeperClientOptions.ContainersBelow"/> covers them.</param>
    /// <param name="options">The contender's identity, and the style of its znode's name.</param>
    public DistributedLock(ZooKeeperClient client, string path, LockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.ValidateBelowRoot(path);
        options ??= new LockOptions();
        _client = client;
        _plan = new QueuePlan(path, QueueKind.Exclusive, options.NameStyle, Encoding.UTF8.GetBytes(options.Identity));
    }

    /// <summary>The znode below which contenders queue.</summary>
    public string Path => _plan.Path;

    /// <summary>Waits for the lock.</summary>
    /// <exception cref="OperationCanceledException">The token fired; the lock is not held.</exception>
    /// <exception cref="ConnectionLossException">The client has no session, and got none within its request timeout.</exception>
    public async ValueTask<LockHandle> AcquireAsync(CancellationToken cancellationToken = default) =>
        new((await Place.QueueAsync(_client, _plan, cancellationToken).ConfigureAwait(false))!);

    /// <summary>Tries to acquire the lock within a time limit; by default, only if the lock is free.</summary>
    /// <returns>The lock, or null if others hold it.</returns>
    /// <inheritdoc cref="AcquireAsync" path="/exception"/>
    public async ValueTask<LockHandle?> TryAcquireAsync(TimeSpan wait = default, CancellationToken cancellationToken = default) =>
        await Waiting.TryAsync(_client, _plan, wait, cancellationToken).ConfigureAwait(false) is { } place ? new LockHandle(place) : null;

    /// <summary>Returns the contender that holds the lock and those that wait for it, in their order.</summary>
    /// <exception cref="RequestTimeoutException">The client has had no session for its request timeout.</exception>
    public ValueTask<IReadOnlyList<LockContender>> GetContendersAsync(CancellationToken cancellationToken = default) =>
        Contenders.ListAsync(_client.RetryUntilTimeout(cancellationToken), _plan.Path, _plan.Kind);
}
