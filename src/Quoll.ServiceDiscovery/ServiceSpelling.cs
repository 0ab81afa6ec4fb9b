using Quoll.Client;

namespace Quoll.ServiceDiscovery;

/// <summary>
/// Finds the znode of a service. The host of a URI is in lower case, but other libraries register names such as
/// <c>OrderService</c>. The znode in lower case wins, so that no other spelling can get around its ACL.
/// </summary>
internal sealed class ServiceSpelling(ZooKeeperClient client, string path, string name)
{
    public string Name => name;

    /// <summary>Returns the name of the znode, as soon as it differs from the known one.</summary>
    public async Task<string> NextAsync(string? known, CancellationToken stop)
    {
        while (true)
        {
            var (names, watch) = await ListAsync(stop).ConfigureAwait(false);
            using (watch)
            {
                // In ordinal order, lower case comes last.
                var found = names.Where(each => each.Equals(name, StringComparison.OrdinalIgnoreCase))
                    .Max(StringComparer.Ordinal) ?? name;
                if (found != known)
                    return found;
                await (watch?.Changed.WaitAsync(stop) ?? Task.Delay(Timeout.Infinite, stop)).ConfigureAwait(false);
            }
        }
    }

    private async Task<(string[] Names, Watch? Watch)> ListAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                var (stat, creation) = await client.ExistsAndWatchAsync(path, stop).ConfigureAwait(false);
                if (stat is null)
                    return ([], creation);
                creation.Dispose();
                var (children, watch) = await client.GetChildrenAndWatchAsync(path, stop).ConfigureAwait(false);
                return (children.Names, watch);
            }
            catch (NoAuthException)
            {
                // A caller may be allowed to read its own services only.
                return ([], null);
            }
            catch (ZooKeeperException e)
                when (e is NoNodeException or ConnectionLossException or RequestTimeoutException)
            {
                // Ask again. The client waits for a connection.
            }
        }
    }
}
