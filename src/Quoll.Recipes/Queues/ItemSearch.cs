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
        var next = int.MaxValue - QueueCensus.NumbersLeft(parent);
        var latest = Enumerable.Range(1, ListLimit.Short).Select(back => ItemName.Of(prefix, next - back));
        foreach (var paths in latest.Chunk(AtOnce))
        {
            var stats = await Task.WhenAll(paths.Select(reads.StatAsync)).ConfigureAwait(false);
            if (Array.FindIndex(stats, stat => stat?.Czxid <= zxid) is >= 0 and var at)
                return stats[at]?.Czxid == zxid ? ZnodePaths.NameOf(paths[at]) : null;
        }

        throw new ConnectionLossException(
            RequestOutcome.Unknown, prefix, $"It is not among the latest {ListLimit.Short} items.");
    }

    // Items with higher numbers were created at later zxids.
    private static async Task<string?> BisectAsync(IZnodeReads reads, string prefix, long zxid)
    {
        var (parent, start) = (ZnodePath.ParentOf(prefix), ZnodePaths.NameOf(prefix));
        var left = (await reads.ListAsync(parent).ConfigureAwait(false))
            .Where(name => name.StartsWith(start, StringComparison.Ordinal))
            .Select(name => ItemName.TryParse(name, out var item) ? item : default)
            .Where(item => item.Name is not null).OrderBy(item => (uint)item.Number).Select(item => item.Name).ToList();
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

        return null;
    }
}
