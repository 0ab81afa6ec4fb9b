namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>A reply, which promises that the session lasts for one timeout from when the request was sent.</summary>
internal sealed record SessionPromise(long Session, int Server, TimeSpan Sent, long Epoch)
{
    public TimeSpan Until => Sent + SessionLedger.Timeout;
}

/// <summary>A promise, and the earlier time and the epoch by which its session had ended.</summary>
internal sealed record BrokenPromise(SessionPromise Promise, TimeSpan Ended, long Epoch)
{
    public override string ToString() =>
        $"server {Promise.Server} promised session 0x{Promise.Session:x} in epoch {Promise.Epoch} to last until "
        + $"{Promise.Until.TotalSeconds:0.00} s, but it had ended by {Ended.TotalSeconds:0.00} s, in epoch {Epoch}";
}

/// <summary>
/// Finds sessions that ended early, and so locks that had two holders. A promise is timed before its request, and an
/// end after the reply that shows it. Delays can therefore hide an early end, but cannot feign one.
/// </summary>
internal sealed class SessionLedger(Func<TimeSpan> now)
{
    public const int TimeoutMs = 6000;
    public static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(TimeoutMs);

    private readonly Lock _gate = new();
    private readonly List<SessionPromise> _promises = [];
    private readonly HashSet<(string Path, long Session, long Since)> _holders = [];
    private readonly Dictionary<long, (TimeSpan At, long Epoch)> _ends = [];
    private long _epoch;

    public TimeSpan Now => now();

    public int Ended => _ends.Count;

    public bool HasEnded(long session)
    {
        lock (_gate)
            return _ends.ContainsKey(session);
    }

    public void OnReply(long session, int server, TimeSpan sent, long zxid)
    {
        lock (_gate)
        {
            _promises.Add(new SessionPromise(session, server, sent, zxid >> 32));
            _epoch = Math.Max(_epoch, zxid >> 32);
        }
    }

    /// <summary>Records who owned a lock at a zxid: a session, or 0 for none. Only expiry releases a lock.</summary>
    public void OnOwner(string path, long owner, long zxid)
    {
        lock (_gate)
        {
            foreach (var earlier in _holders.Where(each => each.Path == path && each.Since <= zxid).ToList())
            {
                _holders.Remove(earlier);
                if (earlier.Session != owner)
                    OnEnded(earlier.Session);
            }

            if (owner != 0)
                _holders.Add((path, owner, zxid));
        }
    }

    public void OnEnded(long session)
    {
        lock (_gate)
            _ends.TryAdd(session, (Now, _epoch));
    }

    public List<BrokenPromise> Broken()
    {
        lock (_gate)
        {
            return
            [
                .. from promise in _promises
                   join end in _ends on promise.Session equals end.Key
                   where end.Value.At < promise.Until
                   select new BrokenPromise(promise, end.Value.At, end.Value.Epoch),
            ];
        }
    }
}
