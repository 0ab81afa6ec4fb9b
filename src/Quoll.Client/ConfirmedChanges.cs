using Quoll.Protocol;

namespace Quoll.Client;

/// <summary>Retries changes whose answer was lost. Before a change is repeated, the client reads whether it was made.</summary>
/// <remarks>They are repeated until a server answers, the client is disposed of or the caller cancels.</remarks>
public static class ConfirmedChanges
{
    /// <summary>Creates a znode, and retries this when the connection is lost. If the answer is lost, the znode counts as created by this
    /// call if it has the same data and, if it is ephemeral, this client's session. So the data has to be unique, such as an order's
    /// number.</summary>
    /// <exception cref="NodeExistsException">Another client created the znode.</exception>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    /// <exception cref="ArgumentException">The znode is sequential: the client cannot know its name without the answer.</exception>
    public static async ValueTask<CreateResult> CreateConfirmedAsync(
        this ZooKeeperClient client, string path, ReadOnlyMemory<byte> data = default, CreateOptions options = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        if (options.IsSequential)
        {
            throw new ArgumentException(
                "The client can't find a sequential znode after a lost reply. Use another mode.", nameof(options));
        }

        while (true)
        {
            try
            {
                return await client.CreateAsync(path, data, options, cancellationToken).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (IsLost(e))
            {
                if (e.Outcome == RequestOutcome.Unknown
                    && await ReadAsync(client, path, cancellationToken).ConfigureAwait(false) is { } found
                    && found.Data.AsSpan().SequenceEqual(data.Span)
                    && (options.Mode != CreateMode.Ephemeral || found.Stat.EphemeralOwner == client.Session?.Id))
                    return new CreateResult(path, found.Stat);
            }
        }
    }

    /// <summary>Sets a znode's data if its version is <paramref name="version"/>, and retries this when the connection is lost. If the
    /// answer is lost, the next version counts as written by this call if it has the same data. So the data has to differ from what other
    /// clients write.</summary>
    /// <exception cref="BadVersionException">Another client has changed the znode.</exception>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="ZooKeeperException">The answer was lost, and the znode has changed more than once since: the
    /// <see cref="ZooKeeperException.Outcome"/> is unknown.</exception>
    public static async ValueTask<Protocol.Records.Stat> SetConfirmedAsync(
        this ZooKeeperClient client, string path, ReadOnlyMemory<byte> data, int version, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfNegative(version);
        while (true)
        {
            try
            {
                return await client.SetAsync(path, data, version, cancellationToken).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (IsLost(e))
            {
                if (e.Outcome != RequestOutcome.Unknown
                    || await ReadAsync(client, path, cancellationToken).ConfigureAwait(false) is not { } found)
                    continue;
                if (found.Stat.Version == version + 1 && found.Data.AsSpan().SequenceEqual(data.Span))
                    return found.Stat;
                if (found.Stat.Version > version + 1)
                    throw;
            }
        }
    }

    private static bool IsLost(ZooKeeperException e) => e is ConnectionLossException or RequestTimeoutException;

    // After the sync, the lost request cannot arrive any more.
    private static async ValueTask<Znode?> ReadAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await client.SyncAsync(path, cancellationToken).ConfigureAwait(false);
                return await client.TryGetAsync(path, cancellationToken).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (IsLost(e))
            {
                // The client waits for the next connection.
            }
        }
    }
}
