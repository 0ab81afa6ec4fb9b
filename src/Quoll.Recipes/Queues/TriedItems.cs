using Quoll.Client;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Queues;

/// <summary>The details of the items that a census has found in work, or waiting for another attempt.</summary>
/// <param name="Count">The number of such items, without those that have left the queue since the census.</param>
/// <param name="Items">Those that were read. One is omitted if it has neither a record nor a readable claim.</param>
/// <param name="Due">The earliest time at which one of these may be delivered again.</param>
internal sealed record TriedItems(int Count, QueueItemStatus[] Items, DateTimeOffset? Due)
{
    private static readonly TriedItems Gone = new(0, [], null);

    /// <summary>The items that have asked for a delay. Those that were not read count in proportion.</summary>
    public int Delayed { get; private init; }

    /// <summary>A partial census has not seen the items themselves, and a record can outlive its item.</summary>
    public static async Task<TriedItems> ReadAsync(
        IZnodeReads reads, QueuePaths paths, IEnumerable<ItemName> some, int count, bool isPartial)
    {
        var all = await Task.WhenAll(
            some.OrderBy(item => item.Number).Select(item => ReadAsync(reads, paths, item.Name, isPartial)))
            .ConfigureAwait(false);
        var (present, items) = (all.Sum(one => one.Count), all.SelectMany(one => one.Items).ToArray());
        count -= all.Length - present;
        return new(count, items, all.Min(one => one.Due))
        {
            Delayed = (int)((long)count * items.Count(item => item.IsDelayed) / Math.Max(present, 1)),
        };
    }

    // The claim is read after the record, or an attempt that has just begun would seem interrupted.
    private static async Task<TriedItems> ReadAsync(IZnodeReads reads, QueuePaths paths, string name, bool isPartial)
    {
        var stored = reads.GetAsync(paths.Record(name));
        var (reading, claim) = (AttemptRecord.ReadAsync(stored), reads.GetAsync(paths.Claim(name)).UnlessHiddenAsync());
        await Task.WhenAll(reading, claim).ConfigureAwait(false);
        var record = reading.Result;
        if (claim.Result is not null)
            return new(1, [QueueItemStatus.Of(name, record, claim.Result)], null);

        // An item that was completed between the reads would seem to have failed.
        var hasOutcome = record is { Version: not null, Open: false };
        if ((isPartial || !hasOutcome) && await IsGoneAsync(reads, paths.Item(name)).ConfigureAwait(false))
            return Gone;
        if (record.Version is null)
            return new(1, [], null);
        var written = (await stored.UnlessHiddenAsync().ConfigureAwait(false))?.Stat.Mtime;
        var due = record.Next ?? (written is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null);
        return new(1, [QueueItemStatus.Of(name, record, null)], due);
    }

    private static async Task<bool> IsGoneAsync(IZnodeReads reads, string path)
    {
        try
        {
            return await reads.StatAsync(path).ConfigureAwait(false) is null;
        }
        catch (NoAuthException)
        {
            return false;
        }
    }
}
