using System.Diagnostics;

namespace Quoll.Protocol.Platform;

/// <summary>Reads, renames and deletes files that another process may have open, which Windows restricts.</summary>
internal static class SharedFiles
{
    /// <summary>Lets others use an open file in every way, as Linux and macOS always do.</summary>
    public const FileShare WithAll = FileShare.ReadWrite | FileShare.Delete;

    private const int WouldBlockOnMac = 35;
    private const int AccessDenied = unchecked((int)0x80070005);
    private const int SharingViolation = unchecked((int)0x80070020);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static FileStream OpenRead(string path) => new(path, FileMode.Open, FileAccess.Read, WithAll);

    /// <summary>True if a file cannot be opened because another process has locked it.</summary>
    public static bool IsLocked(IOException e) =>
        e.HResult == SharingViolation || e.HResult == (OperatingSystem.IsLinux() ? Libc.WouldBlock : WouldBlockOnMac);

    /// <summary>Renames a file in one step, also if the new name exists.</summary>
    public static void Replace(string from, string to)
    {
        if (OperatingSystem.IsWindows())
            WhenClosed(() => MoveThrough(from, to));
        else
            File.Move(from, to, overwrite: true);
    }

    public static void Delete(string path) => WhenClosed(() => File.Delete(path));

    private static void MoveThrough(string from, string to)
    {
        const int ReplaceExisting = 1, CopyAllowed = 2, WriteThrough = 8;
        const int Flags = ReplaceExisting | CopyAllowed | WriteThrough;
        if (Kernel32.MoveFileExW(Kernel32.LongPath(from), Kernel32.LongPath(to), Flags) == 0)
            throw Kernel32.Failure($"renaming {from} to {to}");
    }

    // Windows replaces no open file, however it is shared. Backups and virus scanners open files for a moment.
    private static void WhenClosed(Action change)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                change();
                return;
            }
            catch (Exception e) when (MayBeOpen(e) && Stopwatch.GetElapsedTime(start) < Patience)
            {
                Thread.Sleep(10);
            }
        }
    }

    private static bool MayBeOpen(Exception e) =>
        OperatingSystem.IsWindows() && e.HResult is AccessDenied or SharingViolation;
}
