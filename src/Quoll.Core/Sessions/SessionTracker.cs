using Quoll.Core.Clients;

namespace Quoll.Core.Sessions;

/// <summary>
/// The sessions of a server's clients; on a leader, all sessions. Deadlines are rounded up to ticks, so that a request
/// costs nothing while its session stays in the same bucket, and all sessions of a bucket end together.
/// </summary>
internal class SessionTracker(int tickTime, PeerClock clock)
{
    private readonly Dictionary<long, Session> _sessions = [];
    private readonly Dictionary<long, Session> _buckets = [];
    private long _nextBucket;

    /// <summary>No timeout begins before this time, until which another server may still answer the session's client.</summary>
    public SessionTime EarliestStart { get; init; }

    /// <summary>A shorter timeout never moves a deadline earlier, because the client may not know it yet.</summary>
    public bool KeepsPromises { get; init; }

    protected PeerClock Clock => clock;

    public int Count => _sessions.Count;

    public IEnumerable<Session> All => _sessions.Values;

    public Session? Find(long id) => _sessions.GetValueOrDefault(id);

    public Session Add(long id, int timeout)
    {
        var session = new Session(id, timeout);
        Add(session);
        return session;
    }

    public void Add(Session session)
    {
        _sessions.Add(session.Id, session);
        Touch(session);
    }

    public void Remove(Session session)
    {
        _sessions.Remove(session.Id);
        Unlink(session);
    }

    /// <summary>The client was active.</summary>
    public virtual void Touch(Session session) => Schedule(session, session.Timeout);

    /// <summary>The client may have been active on an earlier connection, which may have a longer timeout.</summary>
    public void TouchWithLongestTimeout(Session session)
    {
        Touch(session);
        if (KeepsPromises)
            Schedule(session, session.LongestTimeout);
    }

    private void Schedule(Session session, int timeout)
    {
        var start = Math.Max(clock.Session.Milliseconds, EarliestStart.Milliseconds);
        var expiry = (((start + timeout) / tickTime) + 1) * tickTime;
        if (expiry == session.Expiry || session.Closing || (KeepsPromises && expiry < session.Expiry))
            return;
        Unlink(session);
        session.Expiry = expiry;
        if (_buckets.TryGetValue(expiry, out var first))
        {
            session.NextInBucket = first;
            first.PreviousInBucket = session;
        }

        _buckets[expiry] = session;
        if (_nextBucket == 0 || expiry < _nextBucket)
            _nextBucket = expiry;
    }

    /// <summary>Returns a session that has expired, or null. The session stays in the table.</summary>
    public Session? TakeExpired(SessionTime now)
    {
        while (_buckets.Count > 0 && _nextBucket <= now.Milliseconds)
        {
            if (_buckets.TryGetValue(_nextBucket, out var session))
            {
                Unlink(session);
                return session;
            }

            _nextBucket += tickTime;
        }

        return null;
    }

    /// <summary>The sessions by the time at which they expire, for reports.</summary>
    public IEnumerable<(Instant Expiry, List<Session> Sessions)> Buckets()
    {
        foreach (var (expiry, first) in _buckets.OrderBy(bucket => bucket.Key))
        {
            var sessions = new List<Session>();
            for (var session = first; session is not null; session = session.NextInBucket)
                sessions.Add(session);
            yield return (clock.RealTimeOf(new SessionTime(expiry)), sessions);
        }
    }

    private void Unlink(Session session)
    {
        if (session.Expiry == 0)
            return;
        if (session.PreviousInBucket is { } previous)
            previous.NextInBucket = session.NextInBucket;
        else if (session.NextInBucket is { } next)
            _buckets[session.Expiry] = next;
        else
            _buckets.Remove(session.Expiry);
        if (session.NextInBucket is { } following)
            following.PreviousInBucket = session.PreviousInBucket;
        session.NextInBucket = session.PreviousInBucket = null;
        session.Expiry = 0;
    }
}

/// <summary>
/// A learner's sessions. The learner reports the active ones to the leader, and only the leader ends sessions. If a client is silent here
/// for its whole timeout, its connection is closed: the client may have moved to another server long ago.
/// </summary>
internal sealed class TouchedSessions(int tickTime, PeerClock clock) : SessionTracker(tickTime, clock)
{
    private readonly List<Session> _touched = [];

    public override void Touch(Session session)
    {
        base.Touch(session);
        session.ActiveAt = Clock.Real;
        if (session.Touched)
            return;
        session.Touched = true;
        _touched.Add(session);
    }

    /// <summary>Returns the sessions that were active since the last call.</summary>
    public List<Session> TakeTouched()
    {
        var taken = _touched.ToList();
        foreach (var session in taken)
            session.Touched = false;
        _touched.Clear();
        return taken;
    }
}
