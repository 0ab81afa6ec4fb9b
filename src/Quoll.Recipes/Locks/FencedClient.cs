using System.Runtime.ExceptionServices;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Queueing;

namespace Quoll.Recipes;

/// <summary>
/// Makes changes together with a check that the lock is still held. So a holder that has lost the lock changes nothing, even if it does not
/// know that yet. A change whose answer was lost may have been made, as always (<see cref="ZooKeeperException.Outcome"/>).
/// <see cref="SetConfirmedAsync"/> and the other confirmed methods handle that case.
/// </summary>
public sealed class FencedClient
{
    private readonly ZooKeeperClient _client;
    private readonly string _node;

    internal FencedClient(ZooKeeperClient client, string node) => (_client, _node) = (client, node);

    /// <summary>Creates a znode, and returns its path.</summary>
    /// <exception cref="LockLostException">The lock is no longer held.</exception>
    /// <exception cref="TransactionFailedException">The server rejected the change.</exception>
    public async ValueTask<string> CreateAsync(
        string path, ReadOnlyMemory<byte> data = default, CreateOptions options = default, CancellationToken cancellationToken = default)
    {
        var results = await CommitAsync(new Transaction().Create(path, data, options), cancellationToken).ConfigureAwait(false);
        return results[0].Path!;
    }

    /// <summary>Sets a znode's data, and returns its stat.</summary>
    /// <inheritdoc cref="CreateAsync" path="/exception"/>
    public async ValueTask<Protocol.Records.Stat> SetAsync(
        string path, ReadOnlyMemory<byte> data, int version = -1, CancellationToken cancellationToken = default)
    {
        var results = await CommitAsync(new Transaction().Set(path, data, version), cancellationToken).ConfigureAwait(false);
        return results[0].Stat!.Value;
    }

    /// <summary>Deletes a znode.</summary>
    /// <inheritdoc cref="CreateAsync" path="/exception"/>
    public async ValueTask DeleteAsync(string path, int version = -1, CancellationToken cancellationToken = default) =>
        await CommitAsync(new Transaction().Delete(path, version), cancellationToken).ConfigureAwait(false);

    /// <summary>Makes all changes of a transaction, or none.</summary>
    /// <returns>The result of each of the transaction's operations.</returns>
    /// <inheritdoc cref="CreateAsync" path="/exception"/>
    public async ValueTask<TransactionResult[]> CommitAsync(Transaction transaction, CancellationToken cancellationToken = default)
    {
        try
        {
            var fenced = new Transaction().Check(_node).Append(transaction);
            return (await _client.CommitAsync(fenced, cancellationToken).ConfigureAwait(false))[1..];
        }
        catch (TransactionFailedException e) when (e is { FailedIndex: 0, Error: ErrorCode.NoNode })
        {
            throw new LockLostException($"The lock is not held any more: {_node} is gone. Nothing was changed. Acquire it again.");
        }
        catch (TransactionFailedException e)
        {
            throw new TransactionFailedException(e.Error, e.FailedIndex - 1, e.Path, e.Message);
        }
        catch (SessionExpiredException e) when (e.Outcome == RequestOutcome.NotSent)
        {
            throw new LockLostException($"The lock is not held any more: its session has ended. Nothing was changed. Acquire it again.");
        }
    }

    /// <summary>
    /// Creates a znode, and retries when the connection is lost. After a lost reply, the znode counts as created by
    /// this call if it has the same data and, if it is ephemeral, the lock's session.
    /// </summary>
    /// <exception cref="ArgumentException">The znode is sequential, so only the reply has its name.</exception>
    /// <inheritdoc cref="SetConfirmedAsync" path="/exception"/>
    public async ValueTask<string> CreateConfirmedAsync(
        string path, ReadOnlyMemory<byte> data = default, CreateOptions options = default,
        CancellationToken cancellationToken = default)
    {
        if (options.Mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential
            or CreateMode.PersistentSequentialTtl)
        {
            throw new ArgumentException(
                "A sequential znode cannot be found after a lost reply. Use another mode.", nameof(options));
        }

        await ConfirmAsync(new Transaction().Create(path, data, options), FindAsync, cancellationToken)
            .ConfigureAwait(false);
        return path;

        async ValueTask<TransactionResult?> FindAsync()
        {
            var owner = options.Mode == CreateMode.Ephemeral ? _client.Session?.Id : 0;
            var stat = await StatWithDataAsync(path, data, cancellationToken).ConfigureAwait(false);
            return stat is { } found && found.EphemeralOwner == owner ? new TransactionResult(path, found) : null;
        }
    }

    /// <summary>
    /// Sets a znode's data, and retries when the connection is lost. Without a version, a write whose reply was lost is
    /// repeated, so the znode's version may increase more than once. With a version, the write is applied only once:
    /// the next version counts as written by this call if it has the same data.
    /// </summary>
    /// <exception cref="LockLostException">The lock is no longer held. Nothing was changed.</exception>
    /// <exception cref="TransactionFailedException">The server rejected the change.</exception>
    /// <exception cref="ZooKeeperException">A reply was lost, and then the lock was lost or another client changed the
    /// znode. The <see cref="ZooKeeperException.Outcome"/> is unknown.</exception>
    public async ValueTask<Protocol.Records.Stat> SetConfirmedAsync(
        string path, ReadOnlyMemory<byte> data, int version = -1, CancellationToken cancellationToken = default)
    {
        var result = await ConfirmAsync(new Transaction().Set(path, data, version), FindAsync, cancellationToken)
            .ConfigureAwait(false);
        return result.Stat!.Value;

        async ValueTask<TransactionResult?> FindAsync()
        {
            if (version == -1)
                return null;
            var stat = await StatWithDataAsync(path, data, cancellationToken).ConfigureAwait(false);
            return stat?.Version == unchecked(version + 1) ? new TransactionResult(path, stat) : null;
        }
    }

    /// <summary>
    /// Deletes a znode, and retries when the connection is lost. After a lost reply, a missing znode counts as deleted
    /// by this call.
    /// </summary>
    /// <inheritdoc cref="SetConfirmedAsync" path="/exception"/>
    public async ValueTask DeleteConfirmedAsync(
        string path, int version = -1, CancellationToken cancellationToken = default)
    {
        await ConfirmAsync(new Transaction().Delete(path, version), FindAsync, cancellationToken).ConfigureAwait(false);

        async ValueTask<TransactionResult?> FindAsync()
        {
            var stat = await _client.ExistsAsync(path, cancellationToken).ConfigureAwait(false);
            return stat is null ? new TransactionResult(path, null) : null;
        }
    }

    private async ValueTask<Protocol.Records.Stat?> StatWithDataAsync(
        string path, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        var read = await _client.TryGetAsync(path, cancellation).ConfigureAwait(false);
        return read is { } znode && data.Span.SequenceEqual(znode.Data) ? znode.Stat : null;
    }

    // Commits one change. After a lost reply, findResult returns null unless the tree shows that the change was made.
    private async ValueTask<TransactionResult> ConfirmAsync(
        Transaction change, Func<ValueTask<TransactionResult?>> findResult, CancellationToken cancellation)
    {
        var attempts = new RetryPauses(_client);
        ZooKeeperException? lostReply = null;
        while (true)
        {
            try
            {
                if (lostReply is not null)
                {
                    // After the sync, the lost request cannot arrive any more.
                    await _client.SyncAsync(_node, cancellation).ConfigureAwait(false);
                    if (await findResult().ConfigureAwait(false) is { } found)
                    {
                        // If the lock is gone, the change that was found may be the next holder's.
                        await CommitAsync(new Transaction(), cancellation).ConfigureAwait(false);
                        return found;
                    }
                }

                return (await CommitAsync(change, cancellation).ConfigureAwait(false))[0];
            }
            catch (ZooKeeperException e) when (Retry.Passes(e))
            {
                if (e.Outcome == RequestOutcome.Unknown)
                    lostReply ??= e;
            }
            catch (Exception e) when (lostReply is not null && e is LockLostException or ZooKeeperException)
            {
                // This exception says that nothing was changed, which may be untrue of the earlier attempt.
                ExceptionDispatchInfo.Throw(lostReply);
            }

            await attempts.PauseAsync(cancellation).ConfigureAwait(false);
        }
    }
}
