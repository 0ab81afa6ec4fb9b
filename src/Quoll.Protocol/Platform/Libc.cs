using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Quoll.Protocol.Platform;

/// <summary>
/// The calls of Linux and macOS that .NET does not offer; those for sockets, and their constants, are Linux's. They
/// take handles, so that no descriptor is closed and given to another client during a call.
/// </summary>
internal static unsafe partial class Libc
{
    public const int NotRegistered = 2;
    public const int Interrupted = 4;
    public const int WouldBlock = 11;
    public const int InvalidArgument = 22;
    public const int FileTooLarge = 27;

    /// <summary><c>AT_FDCWD</c>: a relative path begins in the current directory.</summary>
    public const int CurrentDirectory = -100;

    public const int Peek = 0x2;
    public const int DontWait = 0x40;
    public const int NoSignal = 0x4000;
    public const int CloseOnExec = 0x80000;

    private const string Library = "libc";

    /// <summary>The layouts here are those of Linux on these processors.</summary>
    public static bool HasEpoll =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>An <c>epoll_event</c> has the events, padding except on x64, and eight bytes of data.</summary>
    public static int EpollEntryWords => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 3 : 4;

    public static int LastError => Marshal.GetLastPInvokeError();

    public static IOException Failure(string call) => new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport(Library, EntryPoint = "epoll_create1", SetLastError = true)]
    public static partial int EpollCreate(int flags);

    [LibraryImport(Library, EntryPoint = "epoll_ctl", SetLastError = true)]
    public static partial int EpollControl(
        SafeHandle epoll, int operation, SafeHandle target, ReadOnlySpan<uint> entry);

    [LibraryImport(Library, EntryPoint = "epoll_wait", SetLastError = true)]
    public static partial int EpollWait(SafeHandle epoll, Span<uint> entries, int count, int timeout);

    [LibraryImport(Library, EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventCreate(uint value, int flags);

    [LibraryImport(Library, EntryPoint = "eventfd_write", SetLastError = true)]
    public static partial int EventWrite(SafeHandle target, ulong value);

    [LibraryImport(Library, EntryPoint = "recv", SetLastError = true)]
    public static partial nint Receive(SafeHandle socket, Span<byte> into, nint count, int flags);

    [LibraryImport(Library, EntryPoint = "send", SetLastError = true)]
    public static partial nint Send(SafeHandle socket, ReadOnlySpan<byte> bytes, nint count, int flags);

    [LibraryImport(Library, EntryPoint = "sendmsg", SetLastError = true)]
    public static partial nint SendMessage(SafeHandle socket, in Message message, int flags);

    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport(Library, EntryPoint = "fchown")]
    public static partial int ChangeOwner(SafeHandle file, uint user, uint group);

    [LibraryImport(Library, EntryPoint = "fsync", SetLastError = true)]
    public static partial int FSync(SafeHandle file);

    [LibraryImport(Library, EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int FDataSync(SafeHandle file);

    /// <summary>On Apple's processors the value does not arrive, because C declares it as optional.</summary>
    [LibraryImport(Library, EntryPoint = "fcntl", SetLastError = true)]
    public static partial int FileControl(SafeHandle file, int command, int value);

    [LibraryImport(Library, EntryPoint = "fallocate", SetLastError = true)]
    public static partial int ChangeSpace(SafeHandle file, int mode, long offset, long length);

    [LibraryImport(Library, EntryPoint = "faccessat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Access(int directory, string path, int mode, int flags);

    /// <summary>Unlike that of <c>stat</c>, the result has the same layout on all processors.</summary>
    [LibraryImport(Library, EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Stat(int directory, string path, int flags, uint mask, Span<ulong> result);

    [LibraryImport(Library, EntryPoint = "clock_gettime")]
    public static partial int GetTime(int clock, out Time time);

    [LibraryImport(Library, EntryPoint = "getrlimit")]
    public static partial int GetLimit(int resource, Span<nuint> limits);

    [LibraryImport(Library, EntryPoint = "setrlimit")]
    public static partial int SetLimit(int resource, ReadOnlySpan<nuint> limits);

    [LibraryImport(Library, EntryPoint = "setenv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int SetVariable(string name, string value, int overwrites);

    /// <summary>Returns freed native memory to the system, which glibc does only on request.</summary>
    public static void TrimNativeHeap()
    {
        if (NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var trim))
            ((delegate* unmanaged<nuint, int>)trim)(0);
    }

    /// <summary>A <c>timespec</c>. Both parts are C's long, which has 32 bits on a 32-bit system.</summary>
    public readonly record struct Time(nint Seconds, nint Nanoseconds);

    /// <summary>An <c>iovec</c>.</summary>
    public readonly record struct Vector(nint Start, nint Length);

    /// <summary>A <c>msghdr</c> without address and control data.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 56)]
    public struct Message
    {
        [FieldOffset(16)]
        public Vector* Vectors;

        [FieldOffset(24)]
        public nint Count;
    }
}
