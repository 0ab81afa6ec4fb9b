namespace Quoll.Client.Requests;

/// <summary>Deletes a subtree: in one transaction if the server can, and otherwise level by level.</summary>
internal static class RecursiveDelete
{
    private const int MaxAtOnce = 100;

    /// <summary>True for the parents of all quotas. A server refuses only these, after the quotas are gone.</summary>
    public static bool HoldsQuotas(ZooKeeperClient client, string path) =>
        Paths.Join(client.Root, path) is "/zookeeper" or "/zookeeper/quota";

    public static async ValueTask RunAsync(ZooKeeperClient client, string root, CancellationToken stop)
    {
        if (await KeeperRequests.TryRemoveAsync(client, root, stop).ConfigureAwait(false))
            return;
        var atOnce = Math.Clamp(client.Options.MaxPendingRequests / 2, 1, MaxAtOnce);
        List<string> found = [root];
        for (var listed = 0; listed < found.Count;)
        {
            var next = found.GetRange(listed, Math.Min(atOnce, found.Count - listed));
            var lists = await Task.WhenAll(next.Select(path => ListAsync(client, path, stop))).ConfigureAwait(false);
            found.AddRange(lists.SelectMany(children => children));
            listed += next.Count;
        }

        // The server executes requests in the order of the calls, so children go before their parents.
        found.Reverse();
        foreach (var paths in found.Chunk(atOnce))
        {
            var deletes = paths.Select(path => client.TryDeleteAsync(path, cancellationToken: stop).AsTask());
            await Task.WhenAll(deletes).ConfigureAwait(false);
        }
    }

    private static async Task<string[]> ListAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        await client.TryGetChildrenAsync(path, stop).ConfigureAwait(false) is { } children
            ? [.. children.Names.Select(name => $"{path.TrimEnd('/')}/{name}")]
            : [];
}
