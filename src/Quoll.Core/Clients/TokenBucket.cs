namespace Quoll.Core.Clients;

/// <summary>Holds the tokens of one second, and can be overdrawn. Times are in milliseconds.</summary>
internal sealed class TokenBucket
{
    private const double Second = 1000;

    // The debt is apart from its time, because their sum would round a single token of a high rate away.
    private double _debt = -Second;
    private Instant _takenAt;

    /// <summary>The log does not name the bucket's owner again before this time.</summary>
    public Instant QuietUntil { get; set; }

    public bool IsFull(Instant now) => DebtAt(now) <= -Second;

    public double TokensAt(Instant now, int rate) => -DebtAt(now) * rate / Second;

    /// <summary>Takes tokens, and returns the time until the bucket has regained those that it lacked.</summary>
    /// <param name="count">The number of tokens.</param>
    /// <param name="now">The time.</param>
    /// <param name="rate">The tokens that the bucket gains in a second.</param>
    /// <param name="maxDebt">This call does not raise the debt beyond that time.</param>
    public double Take(int count, Instant now, int rate, int maxDebt)
    {
        var before = DebtAt(now);
        var after = before + (count * Second / rate);
        (_debt, _takenAt) = (Math.Max(before, Math.Min(after, maxDebt)), now);
        return Math.Max(after, 0);
    }

    private double DebtAt(Instant now) => Math.Max(_debt - (now - _takenAt), -Second);
}
