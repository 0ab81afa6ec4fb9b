namespace Quoll.Core.Zab;

/// <summary>
/// The servers that should lead. Each attempt to hand over to one of them interrupts writes, so a server waits four
/// times longer before the next, until a preferred server has led for one delay.
/// </summary>
/// <param name="servers">The value of <c>preferredLeaders</c>.</param>
/// <param name="delay">The value of <c>preferredLeaderDelay</c>.</param>
internal sealed class LeaderPreference(IReadOnlyList<long> servers, int delay)
{
    private const int MaxFactor = 256;

    private long _factor = 1;

    public IReadOnlyList<long> Servers => servers;

    /// <summary>The milliseconds for which a preferred server must have been in sync before the next attempt.</summary>
    public long Delay => delay * _factor;

    public void OnAttempt() => _factor = Math.Min(4 * _factor, MaxFactor);

    public void OnFollowing(long leader, long milliseconds)
    {
        if (_factor > 1 && milliseconds >= delay && servers.Contains(leader))
            _factor = 1;
    }
}
