namespace Quoll.Core;

/// <summary>
/// A moment on the clock by which sessions expire. That clock stops while the server cannot hear its clients, so its
/// times must never be compared with an <see cref="Instant"/>.
/// </summary>
internal readonly record struct SessionTime(long Milliseconds)
{
    public static SessionTime operator +(SessionTime time, long milliseconds) => new(time.Milliseconds + milliseconds);

    public static long operator -(SessionTime left, SessionTime right) => left.Milliseconds - right.Milliseconds;
}

/// <summary>The times of the current step.</summary>
internal sealed class PeerClock(Instant now, long wallClock)
{
    /// <summary>Runs even while the process is paused. Leases and latencies use it.</summary>
    public Instant Real { get; private set; } = now;

    public SessionTime Session { get; private set; } = new(now.Milliseconds);

    /// <summary>Milliseconds since 1970, for timestamps and for the age of znodes.</summary>
    public long Wall { get; private set; } = wallClock;

    public void Advance(Instant real, long wall, bool countsForSessions)
    {
        if (countsForSessions)
            Session += real - Real;
        (Real, Wall) = (real, wall);
    }

    /// <summary>When the clock of sessions will show this time, unless it stops before.</summary>
    public Instant RealTimeOf(SessionTime time) => Real + (time - Session);
}
