using Quoll.Recipes.Queueing;

namespace Quoll.Recipes.Queues;

/// <summary>
/// The items of a <see cref="QueueView"/> whose work has failed in this consumer, and when it may retry them. Other
/// consumers know nothing of this. The times are monotonic, so setting the clock prolongs no pause. Not thread-safe.
/// </summary>
internal sealed class FailedItems(TimeProvider clock)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5);

    private readonly long _start = clock.GetTimestamp();
    private readonly Dictionary<string, Failure> _failures = [];
    private readonly SortedSet<Failure> _paused = new(Comparer<Failure>.Create(
        static (one, other) => (one.Due, one.Ordinal).CompareTo((other.Due, other.Ordinal))));

    private readonly SortedSet<Failure> _due = new(Comparer<Failure>.Create(
        static (one, other) => (one.Item.Priority, one.Ordinal).CompareTo((other.Item.Priority, other.Ordinal))));

    private long _ordinal;
    private TimeSpan _othersFirstUntil;

    /// <summary>The time until the next pause ends; null if no available item is paused.</summary>
    public TimeSpan? TimeToNext => _paused.Min?.Due - Now;

    private TimeSpan Now => clock.GetElapsedTime(_start);

    /// <summary>The pause that follows the item's next failure.</summary>
    public TimeSpan NextPause(string name) => FailureLog.PauseAfter(CountOf(name) + 1, MaxPause);

    /// <summary>Records a failure of an item that is withheld.</summary>
    /// <param name="item">The item.</param>
    /// <param name="newest">The number of the newest item in the queue. The failed item goes behind that one.</param>
    /// <param name="took">The duration of the attempt.</param>
    public void Add(ItemName item, int newest, TimeSpan took)
    {
        var earlier = CountOf(item.Name);

        // A few urgent items that fail slowly, as by a timeout, would otherwise take all of the consumer's time.
        if (earlier > 0)
            _othersFirstUntil = Now + took;
        _failures[item.Name] = new Failure(item, earlier + 1, Now + NextPause(item.Name), newest, _ordinal++);
    }

    /// <summary>Makes an item available after its pause; false if the item has not failed.</summary>
    public bool TryOffer(string name)
    {
        if (!_failures.TryGetValue(name, out var failure))
            return false;
        _paused.Add(failure);
        return true;
    }

    public void Withhold(string name)
    {
        if (!_failures.TryGetValue(name, out var failure))
            return;
        _paused.Remove(failure);
        _due.Remove(failure);
    }

    public void Forget(string name)
    {
        Withhold(name);
        _failures.Remove(name);
    }

    /// <summary>Forgets the items that have left the queue.</summary>
    public void KeepOnly(Func<string, bool> exists)
    {
        foreach (var gone in _failures.Keys.Where(name => !exists(name)).ToArray())
            Forget(gone);
    }

    /// <summary>The item to retry before <paramref name="rival"/>, which has not failed; null for none.</summary>
    public ItemName? NextBefore(ItemName? rival)
    {
        while (_paused.Min is { } failure && failure.Due <= Now)
        {
            _paused.Remove(failure);
            _due.Add(failure);
        }

        if (_due.Min is not { } first || rival is not { } other)
            return _due.Min?.Item;
        var isAhead = first.Item.Priority == other.Priority
            ? unchecked(other.Number - first.Behind) > 0
            : first.Item.Priority < other.Priority;
        return isAhead && Now >= _othersFirstUntil ? first.Item : null;
    }

    private int CountOf(string name) => _failures.GetValueOrDefault(name)?.Count ?? 0;

    private sealed record Failure(ItemName Item, int Count, TimeSpan Due, int Behind, long Ordinal);
}
