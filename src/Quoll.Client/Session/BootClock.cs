using System.Runtime.InteropServices;

namespace Quoll.Client.Session;

/// <summary>The system's monotonic time, including time in which the machine slept. Linux's usual clock omits that time, but servers count
/// it: an expired session would seem to exist.</summary>
internal sealed partial class BootClock : TimeProvider
{
    private const int SinceBoot = 7;
    private static readonly BootClock Instance = new();

    public override long TimestampFrequency => 1_000_000_000;

    /// <summary>Replaces the system's clock where it stops during sleep. Other clocks stay as they are.</summary>
    public static TimeProvider For(TimeProvider time) =>
        ReferenceEquals(time, System) && OperatingSystem.IsLinux() ? Instance : time;

    public override long GetTimestamp() => GetTime(SinceBoot, out var time) == 0
        ? (time.Seconds * TimestampFrequency) + time.Nanoseconds
        : throw new NotSupportedException();

    /// <summary>The client checks the lease at this interval: timers do not count the sleep either.</summary>
    public static TimeSpan LookEvery(ZooKeeperSession session) => TimeSpan.FromMilliseconds(session.IsCountedOn ? 200 : 1000);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out Time time);

    // Both are C's long, which has 32 bits on a 32-bit system.
    private struct Time
    {
        public nint Seconds;
        public nint Nanoseconds;
    }
}
