using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.LockLine;

/// <summary>
/// After 2^31 sequential znodes below one parent, servers give every further one the number 2147483647, and the order of a queue is lost. A
/// new parent counts from 0 again.
/// </summary>
internal static class SpentNumbers
{
    /// <summary>The owner that servers report for a container.</summary>
    private const long Container = long.MinValue;

    /// <summary>True for a znode whose number says nothing about its order.</summary>
    /// <remarks>While earlier creates are under way, servers count on into negative numbers, and then go back.</remarks>
    public static bool IsSpent(string path) =>
        QueueEntry.TryParse(path[(path.LastIndexOf('/') + 1)..], out var entry) && entry.Number is int.MaxValue or < 0;

    /// <summary>
    /// Deletes the znode, and replaces its parent by an equal one. While the parent has other children, it stays, and the caller retries.
    /// </summary>
    /// <exception cref="NoAuthException">This client may not replace the parent.</exception>
    public static async ValueTask RestartAsync(ZooKeeperClient client, string path)
    {
        if (await Release.DeleteInSessionAsync(client, path).ConfigureAwait(false) is { } refusal)
            throw refusal;
        var parent = ZnodePath.ParentOf(path);
        try
        {
            var acl = (await client.GetAclAsync(parent).ConfigureAwait(false)).Entries;
            if (acl.Any(entry => entry.IsMasked))
                throw Refused(parent);
            var znode = await client.GetAsync(parent).ConfigureAwait(false);
            var keep = $"{parent}/{KeptContainer.Child}";
            var isKept = await client.ExistsAsync(keep).ConfigureAwait(false) is { DataLength: 0 };
            var mode = znode.Stat.EphemeralOwner == Container && !isKept ? CreateMode.Container : CreateMode.Persistent;
            await client.CommitAsync((isKept ? new Transaction().Delete(keep) : new Transaction())
                .Delete(parent, znode.Stat.Version)
                .Create(parent, znode.Data, new CreateOptions { Mode = mode, Acl = acl })).ConfigureAwait(false);
        }
        catch (TransactionFailedException e) when (e.Error == ErrorCode.NoAuth)
        {
            throw Refused(parent);
        }
        catch (ZooKeeperException e) when (e is NoNodeException or TransactionFailedException)
        {
            // Others still use the parent, or have replaced it.
        }
    }

    private static NoAuthException Refused(string parent) => new(
        ErrorCode.NoAuth, parent,
        $"{parent} has used up its 2^31 sequence numbers, and this client has no permission to recreate it. Delete the "
        + "znode when nobody uses it.");
}
