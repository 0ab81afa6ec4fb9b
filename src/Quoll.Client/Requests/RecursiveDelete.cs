namespace Quoll.Client.Requests;

/// <summary>Deletes a subtree: in one transaction if the server can, and otherwise level by level.</summary>
internal static class RecursiveDelete
{
    /// <summary>So many deletes may follow one that is refused.</summary>
    private const int MaxDeletes = 100;

    /// <summary>True for the parents of all quotas. A server refuses only these, after the quotas are gone.</summary>
    public static bool HoldsQuotas(ZooKeeperClient client, string path) =>
        Paths.Join(client.Root, path) is "/zookeeper" or "/zookeeper/quota";

    public static async ValueTask RunAsync(ZooKeeperClient client, string root, CancellationToken stop)
    {
        if (await KeeperRequests.TryRemoveAsync(client, root, stop).ConfigureAwait(false))
            return;
        var requester = new NoRetry(client, stop);
        List<string> found = [root];
        for (var listed = 0; listed < found.Count;)
        {
            var level = found[listed..];
            listed = found.Count;
            var lists = requester.ReadZnodesAsync(level, path => path, path => ListAsync(client, path, stop));
            await foreach (var (_, children) in lists.ConfigureAwait(false))
                found.AddRange(children);
        }

        // The server executes requests in the order of the calls, so children go before their parents.
        found.Reverse();
        await requester.RequestShortAsync(found, path => client.TryDeleteAsync(path, -1, stop).AsTask(), MaxDeletes)
            .CountAsync(CancellationToken.None).ConfigureAwait(false);
    }

    private static async Task<string[]> ListAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        await client.TryGetChildrenAsync(path, stop).ConfigureAwait(false) is { } children
            ? [.. children.Names.Select(name => $"{path.TrimEnd('/')}/{name}")]
            : [];
}
