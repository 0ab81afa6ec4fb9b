using System.Diagnostics;
using Quoll.Client.Session;

namespace Quoll.Embedded;

/// <summary>Keeps a member in its ensemble while the application blocks the thread pool.</summary>
/// <param name="nudge">Lets the peer learn the time. Its timers wait for the pool, so a leader would send no pings.</param>
internal sealed class ServerPoolUser(Action nudge) : IPoolUser
{
    private const double Saturated = 0.8;
    private (long At, TimeSpan Used) _last;

    public TimeSpan LookEvery => TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// If the pool's threads are not blocked but computing, more of them would only take the processors from the server.
    /// The pace is then that of a client alone.
    /// </summary>
    public TimeSpan RaiseEvery
    {
        get
        {
            var before = _last;
            _last = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
            var available = Stopwatch.GetElapsedTime(before.At, _last.At) * Environment.ProcessorCount;
            return _last.Used - before.Used > Saturated * available ? TimeSpan.FromSeconds(1) : LookEvery;
        }
    }

    public void OnPoolStalled() => nudge();
}
