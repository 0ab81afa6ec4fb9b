namespace Quoll.Core.Zab;

/// <summary>
/// A master's record of the lease of one learner, and of the sessions that the learner may serve. It outlives the
/// learner's connection, since the learner may not know that this has ended.
/// </summary>
/// <param name="own">The master's own lease. That of the learner never ends later.</param>
internal sealed class GrantedLease(Lease own)
{
    private const int MinSessionsToPrune = 64;

    private readonly Dictionary<long, Instant> _servedUntil = [];
    private int _pruneAt = MinSessionsToPrune;
    private long _answer;
    private Instant _answerReceived;

    /// <summary>True until the lease has certainly ended.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>The learner has reported all requests that it read before this time.</summary>
    public Instant ReportedUpTo { get; private set; }

    /// <summary>The sessions of which the learner may have read a request that it has not reported.</summary>
    public IEnumerable<long> Sessions =>
        _servedUntil.Where(session => session.Value > ReportedUpTo).Select(session => session.Key);

    /// <summary>The grant for the next ping. It names the answer from which the learner counts its lease.</summary>
    public Grant Grant => IsRunning && own.Confirmed is { } confirmed
        ? new Grant(_answer, (int)Math.Clamp(_answerReceived - confirmed, 0, own.Duration))
        : default;

    /// <summary>The learner has answered a ping. An answer that took longer than a lease renews nothing.</summary>
    /// <param name="pings">The learner's pings, with this answer.</param>
    /// <param name="unreported">The learner's own <see cref="Lease.UnreportedTime"/>.</param>
    /// <param name="now">The time.</param>
    public void OnAnswer(PingLog pings, int unreported, Instant now)
    {
        if (pings.AnsweredUpTo is not { } sent)
            return;
        ReportedUpTo = sent + -Math.Clamp(unreported, 0, 2L * own.Duration);
        Prune();
        if (now - sent >= own.Duration)
            return;
        (_answer, _answerReceived) = (pings.Answers, now);
        if (!IsRunning)
            own.OnGranted(this);
        IsRunning = true;
    }

    /// <summary>The learner has heard from a session. It answers that session's client until this time at most.</summary>
    public void OnServing(long session, Instant until) => _servedUntil[session] = until;

    public bool TryEnd(Instant now)
    {
        Invariant.Holds(IsRunning);
        IsRunning = now < _answerReceived + own.Duration;
        return !IsRunning;
    }

    private void Prune()
    {
        if (_servedUntil.Count < _pruneAt)
            return;
        foreach (var (session, _) in _servedUntil.Where(session => session.Value <= ReportedUpTo))
            _servedUntil.Remove(session);
        _pruneAt = MinSessionsToPrune + (2 * _servedUntil.Count);
    }
}
