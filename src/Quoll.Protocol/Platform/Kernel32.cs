using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quoll.Protocol.Platform;

/// <summary>The calls of Windows that .NET does not offer. Those that return a number return 0 if they fail.</summary>
internal static partial class Kernel32
{
    public const int InvalidFunction = 1;
    public const int AccessDenied = 5;
    public const int NotSupported = 50;
    public const int InvalidParameter = 87;

    private const string Library = "kernel32.dll";

    /// <summary>The form in which a path may have more than 260 characters.</summary>
    public static string LongPath(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        var local => $@"\\?\{local}",
    };

    public static IOException Failure(string call)
    {
        // Asking for the message changes the last error.
        var code = Marshal.GetHRForLastWin32Error();
        return new IOException($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}", code);
    }

    [LibraryImport(Library, SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial SafeFileHandle CreateFileW(
        string path, int access, FileShare share, nint security, FileMode mode, int flags, nint template);

    [LibraryImport(Library, SetLastError = true)]
    public static partial int FlushFileBuffers(SafeFileHandle file);

    [LibraryImport(Library, SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial int MoveFileExW(string from, string to, int flags);

    [LibraryImport(Library, SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial int GetDiskFreeSpaceExW(string directory, out long available, out long size, out long free);
}
