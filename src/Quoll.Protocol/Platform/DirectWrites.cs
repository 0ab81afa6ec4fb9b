using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quoll.Protocol.Platform;

/// <summary>Lets the reads and writes of a file bypass the system's cache, on Linux.</summary>
internal static class DirectWrites
{
    private const int GetFlags = 3;
    private const int SetFlags = 4;
    private const int NotSupported = 95;

    // The value of O_DIRECT depends on the processor.
    private static int Direct =>
        RuntimeInformation.ProcessArchitecture is Architecture.Arm or Architecture.Arm64 ? 0x10000 : 0x4000;

    /// <summary>True if a transfer may succeed through the cache, as on a disk with larger blocks.</summary>
    public static bool IsRefusal(IOException e) => e.HResult is Libc.InvalidArgument or NotSupported;

    /// <summary>False, without a change, if the system or the file system has no direct writes.</summary>
    public static bool TrySet(SafeFileHandle file, bool isOn)
    {
        if (!OperatingSystem.IsLinux())
            return false;
        var flags = Libc.FileControl(file, GetFlags, 0);
        return flags >= 0 && Libc.FileControl(file, SetFlags, isOn ? flags | Direct : flags & ~Direct) == 0;
    }
}
