using Quoll.Client;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes;

/// <summary>A barrier. While its znode exists, callers wait; when the znode is deleted, all of them continue.</summary>
/// <remarks>
/// The barrier outlives the client that set it. Curator's <c>DistributedBarrier</c> and kazoo's <c>Barrier</c> can use the same path. If
/// the connection is lost, setting and removing are repeated. If another client does the opposite while an answer
/// is lost, either of the two may take effect last.
/// </remarks>
public sealed class DistributedBarrier
{
    private readonly ZooKeeperClient _client;
    private readonly string _path;

    /// <param name="client">The client whose session is used.</param>
    /// <param name="path">The znode that is the barrier.</param>
    public DistributedBarrier(ZooKeeperClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.ValidateBelowRoot(path);
        (_client, _path) = (client, path);
    }

    /// <summary>True if the barrier is set, as the connected server knows it.</summary>
    /// <exception cref="RequestTimeoutException">The client has had no session for its request timeout.</exception>
    public async ValueTask<bool> IsSetAsync(CancellationToken cancellationToken = default) =>
        await _client.RetryUntilTimeout(cancellationToken).ExistsAsync(_path).ConfigureAwait(false) is not null;

    /// <summary>Sets the barrier, if it is not set.</summary>
    /// <exception cref="RequestTimeoutException">
    /// The client has had no session for its request timeout. The barrier may have been set, or not.
    /// </exception>
    public async ValueTask SetAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await _client.RetryUntilTimeout(cancellationToken).CreateWithParentsAsync(_path, default)
                .ConfigureAwait(false);
        }
        catch (RequestTimeoutException e)
        {
            // The last attempt was not sent, but an earlier one may have lost only its reply.
            throw new RequestTimeoutException(RequestOutcome.Unknown, _path, e.Message);
        }
    }

    /// <summary>Removes the barrier, if it is set, so that all waiting callers continue.</summary>
    /// <exception cref="SessionExpiredException">The session ended before the answer arrived.</exception>
    /// <exception cref="RequestTimeoutException">The client has had no session for its request timeout.</exception>
    public async ValueTask RemoveAsync(CancellationToken cancellationToken = default)
    {
        var session = await _client.RetryUntilTimeout(cancellationToken).GetSessionAsync().ConfigureAwait(false);
        await _client.InSession(session).RetryInSession(cancellationToken).TryDeleteAsync(_path).ConfigureAwait(false);
    }

    /// <summary>Waits until the barrier is not set, over lost connections and ended sessions.</summary>
    /// <remarks>If the barrier is removed and set again quickly, this call may miss that, and wait for the next removal.</remarks>
    /// <exception cref="OperationCanceledException">The token fired first.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed of.</exception>
    public async ValueTask WaitAsync(CancellationToken cancellationToken = default)
    {
        // The barrier belongs to no session: if one ends, the wait continues in the next.
        while (await _client.RetryForever(cancellationToken).TryGetAndWatchAsync(_path)
                   .ConfigureAwait(false) is { } set)
        {
            using (set.Watch)
                await set.Watch.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
