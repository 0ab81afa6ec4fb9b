using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quoll.Protocol.Platform;

/// <summary>
/// Keeps a file open across its deletion, so that its space can be freed in steps. The file is truncated only while
/// Linux proves that it has no name, and that no other descriptor or memory mapping refers to it. Disposing frees the
/// rest, or leaves that to the file's last user.
/// </summary>
internal sealed class HeldFile : IDisposable
{
    private const int WriteOnly = 1, NonBlocking = 0x800;
    private const int SetSignal = 10, SetLease = 1024, GetLease = 1025, WriteLease = 1, IgnoredSignal = 23;

    /// <summary>A lease would miss readers on another machine, or in a layer below an overlay file system.</summary>
    private static readonly string[] FileSystems = ["ext2", "ext3", "ext4", "xfs", "btrfs"];

    private SafeFileHandle _handle;

    private HeldFile(SafeFileHandle handle) => (_handle, Length) = (handle, RandomAccess.GetLength(handle));

    public long Length { get; private set; }

    /// <summary>True if half of the process's file descriptors are in use.</summary>
    public static bool AreDescriptorsScarce()
    {
        // The kernel always assigns the lowest free number.
        using var probe = Open("/dev/null", 0);
        var limit = SystemFacts.MaxOpenFiles();
        return probe is null || (limit > 0 && probe.DangerousGetHandle() >= limit / 2);
    }

    public static bool IsSupportedIn(string directory)
    {
        try
        {
            return OperatingSystem.IsLinux() && FileSystems.Contains(new DriveInfo(directory).DriveFormat);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns null for a symbolic link, a file that occupies fewer bytes, or an unreadable file.</summary>
    public static HeldFile? TryHold(string path, long minBytes)
    {
        const int NoFollow = 0x100;
        var isLarge = StatusOf(path, NoFollow)?.Allocated >= minBytes;

        // Read-only, because a starting server refuses a log that another process has open for writing.
        return isLarge && Open(path, 0) is { } handle ? new HeldFile(handle) : null;
    }

    /// <summary>Prepares for <see cref="TryTruncate"/>. False if the file has a name, or may be in use.</summary>
    public bool TryClaim()
    {
        var path = $"/proc/self/fd/{_handle.DangerousGetHandle()}";
        if (StatusOf(path, 0) is not { Links: 0 } || Open(path, WriteOnly) is not { } writable)
            return false;
        _handle.Dispose();
        _handle = writable;

        // The kernel grants a write lease only to a file's sole user, and sends a signal when another one arrives.
        // The default, SIGIO, would end this process. The fsync makes the link count durable.
        return Libc.FileControl(_handle, SetSignal, IgnoredSignal) == 0
            && Libc.FileControl(_handle, SetLease, WriteLease) == 0
            && Libc.FSync(_handle) == 0;
    }

    /// <summary>Frees the end of the file. False if the lease is not held, or the disk reports an error.</summary>
    public bool TryTruncate(long length)
    {
        if (Libc.FileControl(_handle, GetLease, 0) != WriteLease)
            return false;
        try
        {
            RandomAccess.SetLength(_handle, length);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        // Without the fsync, a journal would collect many steps, and discard their blocks in one commit.
        Length = length;
        return Libc.FSync(_handle) == 0;
    }

    public void Dispose() => _handle.Dispose();

    // A blocking open would wait for another process to give up its lease.
    private static SafeFileHandle? Open(string path, int flags) =>
        Libc.Open(path, flags | NonBlocking | Libc.CloseOnExec) is >= 0 and var descriptor
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : null;

    private static (uint Links, long Allocated)? StatusOf(string path, int flags)
    {
        const int WantsLinksAndBlocks = 0x404, LinksField = 4, BlocksWord = 6, BlockSize = 512;
        Span<ulong> words = stackalloc ulong[32];
        try
        {
            if (Libc.Stat(Libc.CurrentDirectory, path, flags, WantsLinksAndBlocks, words) != 0)
                return null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;   // the C library is older than statx
        }

        var fields = MemoryMarshal.Cast<ulong, uint>(words);
        var isKnown = (fields[0] & WantsLinksAndBlocks) == WantsLinksAndBlocks;
        return isKnown ? (fields[LinksField], (long)words[BlocksWord] * BlockSize) : null;
    }
}
