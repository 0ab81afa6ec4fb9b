using System.Runtime.CompilerServices;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Client.Requests;

/// <summary>
/// Uses ClickHouse's extensions where the server announces them. The client sends them only inside a multi: if it has
/// moved to a server without them, that answers with an error, and keeps the connection.
/// </summary>
internal static class KeeperRequests
{
    private const string FlagsPath = "/keeper/feature_flags";

    /// <summary>Keeps a multi of creates far below the size that servers take.</summary>
    private const int MaxCreates = 32;

    private const int MaxPathLength = 1024;

    private static readonly ConditionalWeakTable<ZooKeeperSession, StrongBox<KeeperFeatures>> OfSessions = [];

    /// <summary>
    /// Creates those of several znodes that are missing, parents first. False if that did not work, and nothing has
    /// changed. Programs may do this often, so the client reads the flags only once in a session.
    /// </summary>
    public static async ValueTask<bool> TryCreateAllAsync(
        ZooKeeperClient client, IReadOnlyCollection<string> paths, CancellationToken stop)
    {
        var fits = paths.Count is > 1 and <= MaxCreates && paths.Last().Length <= MaxPathLength;
        if (!fits || client.Session is not { } session)
            return false;
        if (!OfSessions.TryGetValue(session, out var known))
            OfSessions.AddOrUpdate(session, known = new(await ReadFlagsAsync(client, stop).ConfigureAwait(false)));
        if (!known.Value.HasFlag(KeeperFeatures.CreateIfNotExists))
            return false;
        var creates = paths.Aggregate(new Transaction(), (all, path) => all.CreateIfNotExists(path));
        return await TryCommitAsync(client, creates, stop).ConfigureAwait(false);
    }

    /// <summary>Deletes a subtree. False if that did not work, and nothing has changed.</summary>
    public static async ValueTask<bool> TryRemoveAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        (await ReadFlagsAsync(client, stop).ConfigureAwait(false)).HasFlag(KeeperFeatures.RemoveRecursive)
        && await TryCommitAsync(client, new Transaction().RemoveRecursive(path), stop).ConfigureAwait(false);

    // After a refusal the caller sends plain requests, which succeed or name the znode that is in the way.
    private static async ValueTask<bool> TryCommitAsync(
        ZooKeeperClient client, Transaction transaction, CancellationToken stop)
    {
        try
        {
            await client.CommitAsync(transaction, stop).ConfigureAwait(false);
            return true;
        }
        catch (ZooKeeperException e) when (e.Outcome == RequestOutcome.Refused)
        {
            if (e.Error == ErrorCode.MarshallingError && client.Session is { } session)
                OfSessions.Remove(session);
            return false;
        }
    }

    // Only the server's own znode has the czxid 0. One that a client has created may have any ACL and size.
    private static async ValueTask<KeeperFeatures> ReadFlagsAsync(ZooKeeperClient client, CancellationToken stop)
    {
        try
        {
            if (await client.WithoutRoot.ExistsAsync(FlagsPath, stop).ConfigureAwait(false) is not { Czxid: 0 })
                return KeeperFeatures.None;
            var flags = await client.WithoutRoot.TryGetAsync(FlagsPath, stop).ConfigureAwait(false);
            return flags is { Stat.Czxid: 0, Data: [var first, ..] data }
                ? (KeeperFeatures)((first << 8) | data.ElementAtOrDefault(1))
                : KeeperFeatures.None;
        }
        catch (NoAuthException e) when (e.Error == ErrorCode.NoAuth)
        {
            return KeeperFeatures.None;
        }
    }
}
