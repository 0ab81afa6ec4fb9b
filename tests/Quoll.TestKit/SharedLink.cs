namespace Quoll.TestKit;

/// <summary>A congested link that carries the replies of many clients, one piece after the other.</summary>
/// <param name="rate">The bandwidth in bytes per millisecond.</param>
/// <param name="seed">Selects the pieces that are lost.</param>
internal sealed class SharedLink(int rate, int seed)
{
    private const double Loss = 0.2;
    private const int MaxLossesInARow = 4;

    /// <summary>TCP waits so long before it sends a piece again, and doubles the time after each loss.</summary>
    private static readonly TimeSpan Retransmission = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly Random _random = new(seed);
    private TimeSpan _freeAt;

    /// <summary>Returns the time that a piece takes to cross the link. Any thread may call this.</summary>
    public TimeSpan Carry(int bytes, TimeSpan now)
    {
        lock (_lock)
        {
            _freeAt = (_freeAt > now ? _freeAt : now) + TimeSpan.FromMilliseconds((double)bytes / rate);
            var delay = _freeAt - now;
            for (var losses = 0; losses < MaxLossesInARow && _random.NextDouble() < Loss; losses++)
                delay += Retransmission * (1 << losses);
            return delay;
        }
    }
}
