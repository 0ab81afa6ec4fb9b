using BenchmarkDotNet.Attributes;
using Quoll.Core;
using Quoll.Core.Clients;
using Quoll.Core.Sessions;

namespace Quoll.Benchmarks;

/// <summary>10,000 sessions that send something, or expire.</summary>
public class SessionBenchmarks
{
    private const int Count = 10_000;
    private const int TickTime = 2000;
    private readonly SessionTracker _tracker;
    private readonly Session[] _sessions = new Session[Count];
    private readonly PeerClock _clock = new(new Instant(1_000_000), 0);

    public SessionBenchmarks() => _tracker = new SessionTracker(TickTime, _clock);

    [GlobalSetup]
    public void Setup()
    {
        for (var i = 0; i < Count; i++)
            _sessions[i] = _tracker.Add(i + 1, 30_000);
    }

    [Benchmark(OperationsPerInvoke = Count)]
    public void TouchInTheSameTick()
    {
        foreach (var session in _sessions)
            _tracker.Touch(session);
    }

    [Benchmark(OperationsPerInvoke = Count)]
    public void TouchInTheNextTick()
    {
        _clock.Advance(_clock.Real + TickTime, 0, countsForSessions: true);
        foreach (var session in _sessions)
            _tracker.Touch(session);
    }

    [Benchmark(OperationsPerInvoke = Count)]
    public void ExpireAndBeginAgain()
    {
        _clock.Advance(_clock.Real + 60_000, 0, countsForSessions: true);
        while (_tracker.TakeExpired(_clock.Session) is { } session)
            _tracker.Touch(session);
    }
}
