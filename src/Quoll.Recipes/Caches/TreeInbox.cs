using Quoll.Client;
using Quoll.Recipes.Watching;

namespace Quoll.Recipes.Caches;

/// <summary>
/// The paths that a cache must read again. A path is listed once, however often it changes. If there are more paths than the capacity, the
/// cache reads everything again.
/// </summary>
internal sealed class TreeInbox(int capacity, Func<TaskCompletionSource<bool>> newPromise)
{
    private readonly Lock _gate = new();
    private readonly Pulse _pulse = new(newPromise);
    private SortedSet<string> _paths = new(StringComparer.Ordinal);
    private volatile bool _isAll;
    private StateChange? _resumedIn;

    /// <summary>True if the cache must read everything.</summary>
    public bool IsAll => _isAll;

    public void Add(string path)
    {
        lock (_gate)
        {
            if (_isAll || !_paths.Add(path))
                return;
            if (_paths.Count > capacity)
                SetAll();
        }

        _pulse.Set();
    }

    public void AddAll()
    {
        lock (_gate)
            SetAll();
        _pulse.Set();
    }

    /// <summary>With the paths so far, the cache has all that changed before this connection.</summary>
    public void OnResumed(StateChange state)
    {
        lock (_gate)
            _resumedIn = state;
        _pulse.Set();
    }

    /// <summary>Waits for paths to read, and returns parents before their children; null for everything.</summary>
    public async ValueTask<(IReadOnlyCollection<string>? Paths, StateChange? ResumedIn)> TakeAsync(
        CancellationToken cancellation)
    {
        while (true)
        {
            lock (_gate)
            {
                if (_isAll)
                {
                    (_isAll, _resumedIn) = (false, null);
                    return default;
                }

                if (_paths.Count > 0 || _resumedIn is not null)
                {
                    var taken = (_paths, _resumedIn);
                    (_paths, _resumedIn) = (new SortedSet<string>(StringComparer.Ordinal), null);
                    return taken;
                }
            }

            await _pulse.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private void SetAll()
    {
        _isAll = true;
        _paths.Clear();
    }
}
