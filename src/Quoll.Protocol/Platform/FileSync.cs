using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quoll.Protocol.Platform;

/// <summary>Brings files and their names to the disk, so that they survive a power cut.</summary>
/// <remarks>Except on Windows, .NET's own flush ignores some errors.</remarks>
internal static class FileSync
{
    private const int FullSyncOfMac = 51;
    private const int WrongDevice = 25;
    private const int NotSupportedOnMac = 45;

    public static void Sync(FileStream file)
    {
        file.Flush();
        Sync(file.SafeFileHandle, file.Name);
    }

    public static void Sync(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsWindows())
            RandomAccess.FlushToDisk(file);
        else if (!Succeeds(OperatingSystem.IsLinux() ? Libc.FDataSync : SyncFully, file))
            throw Libc.Failure($"{(OperatingSystem.IsLinux() ? "fdatasync" : "fsync")} of {path}");
    }

    /// <summary>False if the file system cannot sync directories.</summary>
    public static bool TrySyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
            return TryFlushDirectory(path);
        var descriptor = Libc.Open(path, 0);
        if (descriptor < 0)
            throw Libc.Failure($"open of {path}");
        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        if (Succeeds(SyncFully, directory))
            return true;
        return IsUnsupported(Libc.LastError) ? false : throw Libc.Failure($"fsync of {path}");
    }

    private static bool TryFlushDirectory(string path)
    {
        const int GenericWrite = 0x4000_0000;
        const int BackupSemantics = 0x0200_0000;
        using var directory = Kernel32.CreateFileW(
            Kernel32.LongPath(path), GenericWrite, SharedFiles.WithAll, 0, FileMode.Open, BackupSemantics, 0);
        if (!directory.IsInvalid && Kernel32.FlushFileBuffers(directory) != 0)
            return true;

        // A user may create a folder in C:\, but not open C:\ for writing.
        var isRefused = Marshal.GetLastPInvokeError()
            is Kernel32.AccessDenied or Kernel32.InvalidFunction or Kernel32.NotSupported or Kernel32.InvalidParameter;
        return isRefused ? false : throw Kernel32.Failure($"the sync of {path}");
    }

    // On macOS, fsync leaves the bytes in the drive's cache. Some file systems offer nothing better.
    private static int SyncFully(SafeFileHandle file)
    {
        if (!OperatingSystem.IsMacOS())
            return Libc.FSync(file);
        var result = Libc.FileControl(file, FullSyncOfMac, 0);
        return result < 0 && IsUnsupported(Libc.LastError) ? Libc.FSync(file) : result;
    }

    private static bool IsUnsupported(int error) =>
        error == Libc.InvalidArgument || (OperatingSystem.IsMacOS() && error is WrongDevice or NotSupportedOnMac);

    private static bool Succeeds(Func<SafeFileHandle, int> call, SafeFileHandle file)
    {
        while (call(file) < 0)
        {
            if (Libc.LastError != Libc.Interrupted)
                return false;
        }

        return true;
    }
}
