namespace Quoll.Server.Loop;

/// <summary>
/// Counts the requests of one connection, and chooses those that become samples. One thread at a time counts. Others
/// read the rate without a lock, so it may be wrong for a moment.
/// </summary>
/// <param name="seed">Differs between connections, so that their choices do.</param>
internal struct RequestMeter(uint seed)
{
    /// <summary>The rate covers the current period and the one before it.</summary>
    private const int PeriodMs = RequestSamples.Seconds * 1000 / 2;

    private uint _random = seed;
    private long _period;
    private int _current;
    private int _previous;

    /// <summary>Milliseconds on a coarse clock, which is cheap to read.</summary>
    public static long Now => Environment.TickCount64;

    /// <summary>The next requests count for this time.</summary>
    public void Advance(long now)
    {
        var period = now / PeriodMs;
        if (period > _period)
            (_previous, _current, _period) = (period == _period + 1 ? _current : 0, 0, period);
    }

    /// <summary>Counts a request. Returns true for one in 2^<paramref name="shift"/>, at random.</summary>
    public bool Count(int shift)
    {
        _current++;
        _random = unchecked((_random * 1_664_525) + 1_013_904_223);
        return _random <= uint.MaxValue >> shift;
    }

    /// <summary>Requests per second.</summary>
    public readonly double RateAt(long now)
    {
        var copy = this;
        copy.Advance(now);
        return Math.Round((copy._previous + copy._current) * 1000.0 / (PeriodMs + (now % PeriodMs)), 1);
    }
}
