namespace Quoll.Tests.Storage;

/// <summary>A clock whose time a test computes, for example from the number of syncs.</summary>
internal sealed class DerivedClock(Func<TimeSpan> now) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => now().Ticks;
}
