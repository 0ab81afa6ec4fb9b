using Quoll.Recipes.Watching;

namespace Quoll.Recipes.Caches;

/// <summary>
/// The changes that one reader of a cache has not received yet, merged into their net effect. A slow reader costs at most one entry for
/// each znode that exists or that the reader knows, and misses no difference that remains.
/// </summary>
internal sealed class TreeFeed(string path, Func<TaskCompletionSource<bool>> newPromise)
{
    private readonly Lock _gate = new();
    private readonly Pulse _pulse = new(newPromise);
    private readonly SortedDictionary<string, (CachedZnode? Old, CachedZnode? New)> _pending = new(StringComparer.Ordinal);
    private bool _isFresh;
    private bool _reportedFresh;
    private bool _isOver;

    /// <summary>Adds changes, without waking the reader.</summary>
    public void Offer(IReadOnlyList<TreeChange> changes, bool isFresh)
    {
        lock (_gate)
        {
            _isFresh = isFresh;
            foreach (var change in changes)
                Merge(change);
        }
    }

    public void End()
    {
        lock (_gate)
            _isOver = true;
    }

    /// <summary>Wakes the reader.</summary>
    public void Wake() => _pulse.Set();

    /// <summary>Waits for changes and returns them; null after the end.</summary>
    public async ValueTask<List<TreeChange>?> TakeAsync(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            lock (_gate)
            {
                var taken = Drain();
                if (taken.Count > 0)
                    return taken;
                if (_isOver)
                    return null;
            }

            await _pulse.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    // Removed znodes, children first; then added and updated ones, parents first; then Fresh or Stale.
    private List<TreeChange> Drain()
    {
        var changes = new List<TreeChange>(_pending.Count + 1);
        foreach (var (at, (old, next)) in _pending)
        {
            if (next is null)
                changes.Add(new TreeChange(TreeChangeKind.Removed, at, old, next));
        }

        changes.Reverse();
        foreach (var (at, (old, next)) in _pending)
        {
            if (next is not null)
                changes.Add(new TreeChange(old is null ? TreeChangeKind.Added : TreeChangeKind.Updated, at, old, next));
        }

        _pending.Clear();
        if (_isFresh != _reportedFresh)
            changes.Add(new TreeChange(_isFresh ? TreeChangeKind.Fresh : TreeChangeKind.Stale, path, null, null));
        _reportedFresh = _isFresh;
        return changes;
    }

    private void Merge(TreeChange change)
    {
        var old = _pending.TryGetValue(change.Path, out var before) ? before.Old : change.Old;
        var isAsBefore = old is null ? change.New is null : change.New is not null && old.IsSameAs(change.New);
        if (isAsBefore)
            _pending.Remove(change.Path);
        else
            _pending[change.Path] = (old, change.New);
    }
}
