using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Queues;

/// <summary>Finds the name of an item that was added, although the reply was lost.</summary>
internal static class ItemSearch
{
    private const int AtOnce = 64;

    /// <param name="reads">The producer's reads.</param>
    /// <param name="prefix">The item's path without its number.</param>
    /// <param name="receipt">The receipt that was last set by the item's transaction.</param>
    /// <returns>Null if the item has left the queue.</returns>
    /// <exception cref="ConnectionLossException">A read has failed. The outcome is unknown, because with any other
    /// outcome a caller would add the item again.</exception>
    public static async Task<string?> FindAsync(IZnodeReads reads, string prefix, string receipt)
    {
        try
        {
            var stat = await reads.StatAsync(receipt).ConfigureAwait(false)
                ?? throw new SessionExpiredException(RequestOutcome.Unknown, receipt, "The session has ended.");
            var parent = await reads.StatAsync(ZnodePath.ParentOf(prefix)).ConfigureAwait(false);
            return parent is { NumChildren: > ListLimit.Short } backlog
                ? await GoBackAsync(reads, prefix, stat.Mzxid, backlog).ConfigureAwait(false)
                : await BisectAsync(reads, prefix, stat.Mzxid).ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            throw new ConnectionLossException(
                RequestOutcome.Unknown, prefix, $"The item was added, but its name could not be read: {e.Message}");
        }
    }

    // The list of a long queue may not fit into the heap. But the item is new, so it has one of the latest numbers.
    private static async Task<string?> GoBackAsync(IZnodeReads reads, string prefix, long zxid, Stat parent)
    {
        var next = QueueCensus.NextNumber(parent);
        var latest = Enumerable.Range(1, ListLimit.Short).Select(back => ItemName.Of(prefix, next - back));
        return await ScanAsync(reads, latest, zxid).ConfigureAwait(false) is (true, var name)
            ? name
            : throw new ConnectionLossException(
                RequestOutcome.Unknown, prefix, $"It is not among the latest {ListLimit.Short} items.");
    }

    private static async Task<(bool IsSettled, string? Name)> ScanAsync(
        IZnodeReads reads, IEnumerable<string> latestFirst, long zxid)
    {
        foreach (var paths in latestFirst.Chunk(AtOnce))
        {
            var stats = await Task.WhenAll(paths.Select(reads.StatAsync)).ConfigureAwait(false);
            if (Array.FindIndex(stats, stat => stat?.Czxid <= zxid) is >= 0 and var at)
                return (true, stats[at]?.Czxid == zxid ? ZnodePaths.NameOf(paths[at]) : null);
        }

        return default;
    }

    // Items with higher numbers were created at later zxids, unless an earlier item has been revived since.
    private static async Task<string?> BisectAsync(IZnodeReads reads, string prefix, long zxid)
    {
        var (parent, start) = (ZnodePath.ParentOf(prefix), ZnodePaths.NameOf(prefix));
        var left = (await reads.ListAsync(parent).ConfigureAwait(false))
            .Where(name => name.StartsWith(start, StringComparison.Ordinal))
            .Select(name => ItemName.TryParse(name, out var item) ? item : default)
            .Where(item => item.Name is not null).OrderBy(item => (uint)item.Number).Select(item => item.Name).ToList();
        var paths = left.ConvertAll(name => $"{parent}/{name}");
        while (left.Count > 0)
        {
            var middle = left.Count / 2;
            var created = (await reads.StatAsync($"{parent}/{left[middle]}").ConfigureAwait(false))?.Czxid;
            if (created == zxid)
                return left[middle];

            // An item that has left meanwhile rules out no others.
            var (from, to) = (created < zxid ? 0 : middle, created > zxid ? left.Count : middle + 1);
            left.RemoveRange(from, to - from);
        }

        return (await ScanAsync(reads, Enumerable.Reverse(paths), zxid).ConfigureAwait(false)).Name;
    }
}
