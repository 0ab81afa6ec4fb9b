using Quoll.Client;
using Quoll.Recipes.Queueing;

namespace Quoll.Recipes;

/// <summary>Pauses for clients whose changes collided.</summary>
internal static class BackOff
{
    private const int MaxMilliseconds = 64;

    /// <summary>
    /// Waits for a time that differs between sessions: up to a millisecond in the first round, up to twice as long in each round that
    /// follows, and never more than 64 ms.
    /// </summary>
    public static Task PauseAsync(ZooKeeperClient client, int round, CancellationToken cancellation)
    {
        // Derived from the session and the round, so that a run can be repeated. The factor spreads numbers that are close together.
        var drawn = (ushort)(unchecked((ulong)((client.Session?.Id ?? 0) + round) * 0x9E37_79B9_7F4A_7C15) >> 48);
        var max = Math.Min(1 << Math.Min(round, 16), MaxMilliseconds);
        var pause = TimeSpan.FromMilliseconds((double)max * drawn / ushort.MaxValue);
        return Background.PauseAsync(pause, client.Options.TimeProvider, cancellation);
    }
}
