namespace Quoll.Core.Zab;

/// <summary>
/// The time for which a server may read its clients' requests. Each answer promises a client that its session lives for
/// another timeout. So a server answers only while it is certain that the ensemble honours that promise: a leader waits
/// for the leases of its learners, and for that of the leader before it, before it expires their sessions.
/// </summary>
/// <param name="duration">The length of each lease under this leader, in milliseconds.</param>
internal sealed class Lease(int duration)
{
    /// <summary>Learners are sent so many pings in the time of one lease, at least.</summary>
    private const int PingsInLease = 10;

    private readonly List<GrantedLease> _granted = [];

    public int Duration => duration;

    public int PingInterval => duration / PingsInLease;

    /// <summary>At or after this time, the leader had a quorum and heard from this server. Null before that is known.</summary>
    public Instant? Confirmed { get; private set; }

    public bool IsValid(Instant now) => now < Confirmed + duration;

    public long TimeLeft(Instant now) => Confirmed is { } confirmed ? Math.Max(confirmed + duration - now, 0) : 0;

    public bool IsOlderThan(Instant time) => Confirmed is not { } confirmed || confirmed < time;

    public void Renew(Instant confirmed)
    {
        if (IsOlderThan(confirmed))
            Confirmed = confirmed;
    }

    /// <summary>A learner may serve clients from now on, until its lease ends.</summary>
    public void OnGranted(GrantedLease lease)
    {
        Invariant.Holds(!_granted.Contains(lease));
        _granted.Add(lease);
    }

    /// <summary>Returns a lease of a learner that has ended, once; null if there is none.</summary>
    public GrantedLease? TakeEnded(Instant now)
    {
        foreach (var lease in _granted)
        {
            if (!lease.TryEnd(now))
                continue;
            _granted.Remove(lease);
            return lease;
        }

        return null;
    }

    /// <summary>The last milliseconds, in which learners may have read requests that they have not reported yet.</summary>
    public long UnreportedTime(Instant now)
    {
        var longest = 0L;
        foreach (var lease in _granted)
            longest = Math.Max(longest, now - lease.ReportedUpTo);
        return longest;
    }
}
