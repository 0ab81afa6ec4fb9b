namespace Quoll.Core.Zab;

/// <summary>
/// Remembers how long leaders were silent although they were alive, also if that cost them their role. Times are those
/// of <see cref="Ensemble.Awake"/>.
/// </summary>
internal sealed class LeaderPauses
{
    /// <summary>A pause is remembered for at least this time, and forgotten after twice as long.</summary>
    private const int MemoryMs = 300_000;

    private (long Server, Instant Since)? _givenUp;
    private Instant _forgetAt;
    private long _longest;
    private long _longestBefore;

    /// <summary>The longest recent pause, in milliseconds.</summary>
    public long Max => Math.Max(_longest, _longestBefore);

    /// <summary>A leader has sent something after so many milliseconds.</summary>
    public void OnEnded(long milliseconds, Instant now)
    {
        if (now >= _forgetAt)
            (_forgetAt, _longestBefore, _longest) = (now + MemoryMs, _longest, 0);
        _longest = Math.Max(_longest, milliseconds);
    }

    /// <summary>A quorum has left a leader that was silent since this time.</summary>
    public void OnGivenUp(long leader, Instant since) => _givenUp = (leader, since);

    /// <summary>A paused server keeps its connections. One that has lost them may return as another process.</summary>
    public void OnDisconnected(long server)
    {
        if (_givenUp?.Server == server)
            _givenUp = null;
    }

    /// <summary>A server has sent a vote. A pause that nobody would wait for is not remembered.</summary>
    public void OnReceived(long server, Instant now, int maxWait)
    {
        if (_givenUp is not var (leader, since) || leader != server)
            return;
        _givenUp = null;
        if (now - since < maxWait)
            OnEnded(now - since, now);
    }
}
