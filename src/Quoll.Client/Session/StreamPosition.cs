namespace Quoll.Client.Session;

/// <summary>
/// The events of its newest transaction that a stream has reported. A connection can break between two events of one
/// transaction, and the next server sends all of them again.
/// </summary>
internal readonly record struct StreamPosition(long Zxid, int Count, int Hash)
{
    public StreamPosition After(WatchEvent next) => next.Zxid == Zxid
        ? new(Zxid, Count + 1, HashCode.Combine(Hash, next))
        : new(next.Zxid, 1, next.GetHashCode());

    /// <summary>Returns the events that are new; null if they do not begin with those that were reported.</summary>
    /// <param name="events">The events from a transaction on.</param>
    /// <param name="first">The zxid of that transaction.</param>
    public List<WatchEvent>? NewAmong(List<WatchEvent> events, long first)
    {
        if (Zxid < first)
            return events;
        var repeated = events.Take(Count).Aggregate(default(StreamPosition), (position, next) => position.After(next));
        return repeated == this ? events[Count..] : null;
    }
}
