using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Queues;

/// <summary>Creates and deletes the znode that pauses a queue. Both can be repeated.</summary>
internal static class QueuePause
{
    public static async ValueTask SetAsync(
        ZooKeeperClient client, string path, bool isPaused, CancellationToken cancellation)
    {
        var queue = new QueuePaths(path);
        var znode = queue.Claim(QueuePaths.Paused);
        if (!isPaused)
        {
            await client.RetryUntilTimeout(cancellation).TryDeleteAsync(znode).ConfigureAwait(false);
            return;
        }

        var acl = await client.RetryUntilTimeout(cancellation).GetAclAsync(queue.Taken).ConfigureAwait(false);
        var copy = CopyOf(client, acl.Entries);
        if (copy is null && await client.GetNewAclAsync(znode, cancellation).ConfigureAwait(false) is not null)
            throw new NoAuthException(ErrorCode.NoAuth, znode, $"{znode} was not created. {Failures.HiddenAcl}.");

        // Below inheritAcls, the leader replaces the open ACL with the one that this client cannot read.
        var options = new CreateOptions { Acl = copy ?? AclEntry.Open };
        await client.RetryUntilTimeout(cancellation).TryCreateAsync(znode, default, options).ConfigureAwait(false);
    }

    // A server sends no event about a znode to a client that may not read it. So the copy must keep every reader.
    private static AclEntry[]? CopyOf(ZooKeeperClient client, AclEntry[] acl) => acl switch
    {
        // The only entry has let this client read the ACL, so it is the client's own.
        [var own] when own.IsMasked => [new(own.Permissions, "auth", "")],
        _ when !acl.Any(entry => entry.IsMasked) || QueueAcls.IsPublic(acl) => QueueAcls.ForCopy(client, acl),
        _ => null,
    };
}
