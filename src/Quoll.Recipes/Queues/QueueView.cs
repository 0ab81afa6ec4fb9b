namespace Quoll.Recipes.Queues;

/// <summary>
/// The items of a queue as one consumer knows them, kept up to date by events. The view may be wrong for a moment, so the server decides
/// whether an item is available. Not thread-safe.
/// </summary>
internal sealed class QueueView(TimeProvider clock)
{
    private readonly Dictionary<string, ItemName> _items = [];
    private readonly HashSet<string> _taken = [];
    private readonly SortedSet<ItemName> _ready = new(ItemName.Order);
    private readonly SortedSet<ItemName> _delayed = new(ItemName.Due);
    private readonly FailedItems _failed = new(clock);
    private int? _newest;
    private bool _hasItems;
    private bool _hasTaken;

    /// <summary>True once both lists have been read.</summary>
    public bool IsLoaded => _hasItems && _hasTaken;

    public void ResetItems(IEnumerable<string> names)
    {
        _items.Clear();
        _ready.Clear();
        _delayed.Clear();
        (_hasItems, _newest) = (true, null);
        foreach (var name in names)
            Add(name);
        _failed.KeepOnly(_items.ContainsKey);
    }

    public void ResetTaken(IEnumerable<string> names)
    {
        string[] before = [.. _taken];
        _taken.Clear();
        _hasTaken = true;
        foreach (var name in before)
            Offer(name);
        foreach (var name in names)
            Take(name);
    }

    public void Add(string name)
    {
        if (!ItemName.TryParse(name, out var item) || !_items.TryAdd(name, item))
            return;
        if (_newest is not { } newest || unchecked(item.Number - newest) > 0)
            _newest = item.Number;
        Offer(name);
    }

    public void Remove(string name)
    {
        if (_items.Remove(name, out var item))
            Withhold(item);
        _failed.Forget(name);
    }

    /// <inheritdoc cref="FailedItems.NextPause"/>
    public TimeSpan NextPause(string name) => _failed.NextPause(name);

    /// <summary>Pauses an item whose work has failed, and puts it behind the other items of its priority.</summary>
    public void Postpone(string name, TimeSpan took)
    {
        if (!_items.TryGetValue(name, out var item))
            return;
        Withhold(item);
        _failed.Add(item, _newest!.Value, took);
        Offer(name);
    }

    public void Take(string name)
    {
        if (_taken.Add(name) && _items.TryGetValue(name, out var item))
            Withhold(item);
    }

    public void GiveBack(string name)
    {
        if (_taken.Remove(name))
            Offer(name);
    }

    /// <summary>The next item to claim; null if there is none, or if the lists have not been read yet.</summary>
    /// <param name="now">The time in milliseconds since 1970.</param>
    /// <param name="due">The time at which the next delayed or failed item is due; null if there is none.</param>
    public ItemName? Next(long now, out long? due)
    {
        due = null;
        if (!IsLoaded)
            return null;
        while (_delayed.Count > 0 && _delayed.Min.NotBefore <= now)
        {
            var item = _delayed.Min;
            _delayed.Remove(item);
            _ready.Add(item);
        }

        ItemName? first = _ready.Count > 0 ? _ready.Min : null;
        if ((_failed.NextBefore(first) ?? first) is { } next)
            return next;
        if (_delayed.Count > 0)
            due = _delayed.Min.NotBefore;
        if (_failed.TimeToNext is { } pause)
            due = Math.Min(due ?? long.MaxValue, now + (long)Math.Ceiling(pause.TotalMilliseconds));
        return null;
    }

    private void Offer(string name)
    {
        if (_items.TryGetValue(name, out var item) && !_taken.Contains(name) && !_failed.TryOffer(name))
            _ = item.NotBefore > 0 ? _delayed.Add(item) : _ready.Add(item);
    }

    private void Withhold(ItemName item)
    {
        _ready.Remove(item);
        _delayed.Remove(item);
        _failed.Withhold(item.Name);
    }
}
