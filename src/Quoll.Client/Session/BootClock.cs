using Quoll.Protocol.Platform;

namespace Quoll.Client.Session;

/// <summary>
/// The system's monotonic time, including time in which the machine slept. Servers count that time, so without it an
/// expired session would seem to exist.
/// </summary>
internal sealed class BootClock : TimeProvider
{
    private static readonly BootClock Instance = new();

    public override long TimestampFrequency => Uptime.PerSecond;

    /// <summary>Replaces the system's clock. Other clocks stay as they are.</summary>
    public static TimeProvider For(TimeProvider time) => ReferenceEquals(time, System) ? Instance : time;

    public override long GetTimestamp() => Uptime.Nanoseconds();

    /// <summary>The client checks the lease at this interval: timers do not count the sleep either.</summary>
    public static TimeSpan LookEvery(ZooKeeperSession session) => TimeSpan.FromMilliseconds(session.IsCountedOn ? 200 : 1000);
}
