using System.Runtime.InteropServices;

namespace Quoll.Server.Epoll;

/// <summary>
/// Linux's calls for sockets that .NET does not wait for. They take handles, so that no descriptor is closed and given
/// to another client during a call.
/// </summary>
internal static unsafe partial class Libc
{
    public const int NotRegistered = 2;
    public const int Interrupted = 4;
    public const int WouldBlock = 11;

    public const int Peek = 0x2;
    public const int DontWait = 0x40;
    public const int NoSignal = 0x4000;
    public const int CloseOnExec = 0x80000;

    private const string Library = "libc";

    /// <summary>The layouts here are those of Linux on these processors.</summary>
    public static bool IsSupported =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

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
