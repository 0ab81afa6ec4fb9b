using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Quoll.Cli.Platform;

/// <summary>The calls of Linux and macOS that .NET does not offer, and that only the program needs.</summary>
internal static partial class ProcessCalls
{
    private const string Library = "libc";

    /// <summary>The time is a <c>timespec</c>: seconds and nanoseconds.</summary>
    [LibraryImport(Library, EntryPoint = "nanosleep")]
    public static partial int Sleep(ReadOnlySpan<nint> time, nint remaining);

    [LibraryImport(Library, EntryPoint = "poll")]
    public static partial int Poll(ref PollEntry entry, nuint count, int timeout);

    [LibraryImport(Library, EntryPoint = "kill")]
    public static partial int Signal(int process, int signal);

    [LibraryImport(Library, EntryPoint = "prctl", SetLastError = true)]
    public static partial int ProcessControl(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [LibraryImport(Library, EntryPoint = "waitid")]
    public static partial int WaitForChild(int idType, int id, Span<int> info, int options);

    [LibraryImport(Library, EntryPoint = "signal")]
    public static partial nint SetHandler(int signal, nint handler);

    /// <summary>A <c>pollfd</c>.</summary>
    public readonly record struct PollEntry(int Descriptor, short Wanted, short Happened);
}
