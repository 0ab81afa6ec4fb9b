using Quoll.Client.Requests;
using Quoll.Protocol;

namespace Quoll.Client;

/// <summary>Retries changes whose answer was lost. Before a change is repeated, the client reads whether it was made.</summary>
/// <remarks>They are repeated until a server answers, the client is disposed of or the caller cancels. A write
/// above 1 MB that loses its connection three times without being applied throws
/// <see cref="ConnectionLossException"/>: it is probably too large for the servers.</remarks>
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
                "Sequential modes are not supported here: after a lost reply, the client could not find the znode. Use "
                + "another mode.",
                nameof(options));
        }

        return await new ConfirmedWrite<CreateResult>(client, path)
            .RunAsync(() => client.CreateAsync(path, data, options, cancellationToken), FindAsync, cancellationToken)
            .ConfigureAwait(false);

        async ValueTask<CreateResult?> FindAsync()
        {
            if (await client.TryGetAsync(path, cancellationToken).ConfigureAwait(false) is not { } found)
                return null;
            var mayBeOurs = options.Mode != CreateMode.Ephemeral || found.Stat.EphemeralOwner == client.Session?.Id;
            return mayBeOurs && data.Span.SequenceEqual(found.Data) ? new CreateResult(path, found.Stat) : null;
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
        var write = new ConfirmedWrite<Protocol.Records.Stat>(client, path);
        return await write
            .RunAsync(() => client.SetAsync(path, data, version, cancellationToken), FindAsync, cancellationToken)
            .ConfigureAwait(false);

        async ValueTask<Protocol.Records.Stat?> FindAsync()
        {
            if (await client.TryGetAsync(path, cancellationToken).ConfigureAwait(false) is not { } found)
                return null;
            if (found.Stat.Version > version + 1)
                write.ThrowIfReplyWasLost();
            return found.Stat.Version == version + 1 && data.Span.SequenceEqual(found.Data) ? found.Stat : null;
        }
    }
}
