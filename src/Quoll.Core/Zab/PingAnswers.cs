namespace Quoll.Core.Zab;

/// <summary>Answers the pings of an active learner, and renews its lease by their grants.</summary>
/// <param name="duration">The length (ms) of a lease, which the master names in UPTODATE; 0 if it grants none.</param>
internal sealed class PingAnswers(int duration)
{
    private readonly Queue<(long Number, Instant Sent)> _answers = new();
    private long _count;

    /// <summary>Null if the master grants none.</summary>
    public Lease? Lease { get; } = duration > 0 ? new Lease(duration) : null;

    /// <summary>Returns the data of the answer to a ping.</summary>
    /// <param name="ping">The ping's data.</param>
    /// <param name="sessions">The sessions that were active since the last answer.</param>
    /// <param name="now">The time.</param>
    public ReadOnlySpan<byte> Answer(scoped ReadOnlySpan<byte> ping, ReadOnlySpan<byte> sessions, Instant now)
    {
        if (Lease is null)
            return sessions;
        _answers.Enqueue((++_count, now));
        var grant = PingData.GrantIn(ping);
        while (_answers.Count > 1 && (_answers.Peek().Number < grant.Answer || now - _answers.Peek().Sent > Lease.Duration))
            _answers.Dequeue();
        if (grant.Answer < _count && _answers.Peek().Number == grant.Answer)
            Lease.Renew(_answers.Peek().Sent + -grant.OffsetMs);
        return PingData.AnswerOf(Lease.UnreportedTime(now), sessions);
    }
}
