using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quoll.Protocol.Platform;

/// <summary>Reads facts about the system and this process.</summary>
internal static class SystemFacts
{
    private const int FileLimitOfLinux = 7;
    private const int FileLimitOfMac = 8;

    public static string Name => OperatingSystem.IsLinux() ? "Linux" : RuntimeInformation.OSDescription;

    /// <summary>The kind of processor, as Java names it.</summary>
    public static string Processor => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => "amd64",
        Architecture.Arm64 => "aarch64",
        var other => $"{other}".ToLowerInvariant(),
    };

    /// <summary>The number of open files and sockets; on Windows, of all handles.</summary>
    public static int CountOpenFiles()
    {
        if (!OperatingSystem.IsWindows())
            return Directory.GetFileSystemEntries(OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd").Length;
        using var self = Process.GetCurrentProcess();
        return self.HandleCount;
    }

    /// <summary>The limit of open files and sockets; -1 if there is none.</summary>
    public static long MaxOpenFiles()
    {
        if (OperatingSystem.IsWindows())
            return -1;

        // The soft limit comes first. In a 32-bit process, the C library may use two words for each limit.
        Span<nuint> limits = stackalloc nuint[4];
        var isKnown = Libc.GetLimit(OperatingSystem.IsLinux() ? FileLimitOfLinux : FileLimitOfMac, limits) == 0;
        return isKnown && limits[0] <= int.MaxValue ? (long)limits[0] : -1;
    }

    /// <summary>
    /// Raises the soft limit of open files to the hard limit. Java and the .NET runtime do so when they start, but the
    /// native program, which exists only for Linux, does not. If a sandbox forbids it, the old limit applies.
    /// </summary>
    public static void RaiseMaxOpenFiles()
    {
        Span<nuint> limits = stackalloc nuint[2];
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess && Libc.GetLimit(FileLimitOfLinux, limits) == 0)
            _ = Libc.SetLimit(FileLimitOfLinux, [limits[1], limits[1]]);
    }
}
