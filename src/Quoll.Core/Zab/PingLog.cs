namespace Quoll.Core.Zab;

/// <summary>The pings that an active learner was sent. It answers them in order, so counting matches answers to pings.</summary>
internal sealed class PingLog
{
    private readonly Queue<Instant> _unanswered = new();
    private long _sentBeforeCheck;

    public long Sent { get; private set; }

    public long Answers { get; private set; }

    /// <summary>The time at which the newest answered ping was sent; null before the first answer.</summary>
    public Instant? AnsweredUpTo { get; private set; }

    /// <summary>The milliseconds for which the oldest unanswered ping has waited; 0 if all are answered.</summary>
    public long Lag(Instant now) => _unanswered.TryPeek(out var oldest) ? now - oldest : 0;

    /// <summary>True if a ping that was sent after <see cref="BeginCheck"/> is answered.</summary>
    public bool ConfirmsCheck => Answers > _sentBeforeCheck;

    public void BeginCheck() => _sentBeforeCheck = Sent;

    public void OnSent(Instant now)
    {
        Sent++;
        _unanswered.Enqueue(now);
    }

    /// <summary>An answer without a ping does not count.</summary>
    public void OnAnswer()
    {
        if (!_unanswered.TryDequeue(out var sent))
            return;
        Answers++;
        AnsweredUpTo = sent;
    }
}
