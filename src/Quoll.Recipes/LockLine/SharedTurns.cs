using System.Runtime.CompilerServices;
using Quoll.Client;

namespace Quoll.Recipes.LockLine;

/// <summary>
/// The last turn among the waiters of one session and kind, in one queue. When a contender that excludes all others has
/// had its turn, nobody is left ahead of it. So the waiters behind it need no list to learn that, and emptying a long
/// line of one client is not quadratic. The object lasts while a waiter uses it.
/// </summary>
internal sealed class SharedTurns : IDisposable
{
    private static readonly ConditionalWeakTable<ZooKeeperSession, Dictionary<(string, QueueKind), SharedTurns>>
        BySession = [];

    private readonly Dictionary<(string, QueueKind), SharedTurns> _all;
    private readonly (string Path, QueueKind Kind) _key;
    private volatile string? _last;
    private int _waiters;

    private SharedTurns(Dictionary<(string, QueueKind), SharedTurns> all, (string, QueueKind) key) =>
        (_all, _key) = (all, key);

    /// <summary>Each caller must dispose of the result once.</summary>
    public static SharedTurns Join(ZooKeeperSession session, string fullPath, QueueKind kind)
    {
        var (all, key) = (BySession.GetOrCreateValue(session), (fullPath, kind));
        lock (all)
        {
            if (!all.TryGetValue(key, out var turns))
                all[key] = turns = new SharedTurns(all, key);
            turns._waiters++;
            return turns;
        }
    }

    public void OnTurn(string name)
    {
        if (_key.Kind is QueueKind.Exclusive or QueueKind.Latch)
            _last = name;
    }

    /// <summary>True if one of the two nearest blockers has had its turn.</summary>
    public bool HaveReached(QueuePosition standing) =>
        _last is { } last && (last == standing.Second || last == standing.Blocker);

    public void Dispose()
    {
        lock (_all)
        {
            if (--_waiters == 0)
                _all.Remove(_key);
        }
    }
}
