using System.Diagnostics;
using Quoll.Protocol.Platform;

namespace Quoll.Cli.Platform;

/// <summary>Sleeps for less than a millisecond, which the framework cannot.</summary>
internal static class FineSleep
{
    private static readonly bool HasNanosleep = OperatingSystem.IsLinux() || OperatingSystem.IsMacOS();

    /// <summary>Sleeps for about this number of <see cref="Stopwatch"/>'s ticks.</summary>
    public static void Until(long ticks)
    {
        var nanoseconds = (long)(ticks * (1e9 / Stopwatch.Frequency));
        if (!HasNanosleep)
        {
            Thread.Sleep(nanoseconds > 1_000_000 ? 1 : 0);
            return;
        }

        // The sleep may be interrupted or end late, so the caller checks the time.
        var (seconds, rest) = Math.DivRem(nanoseconds, Uptime.PerSecond);
        _ = ProcessCalls.Sleep([(nint)seconds, (nint)rest], 0);
    }
}
