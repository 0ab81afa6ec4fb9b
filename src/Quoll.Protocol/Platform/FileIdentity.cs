using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quoll.Protocol.Platform;

/// <summary>The device, inode and owner of a file. They are known only on Linux.</summary>
internal readonly record struct FileIdentity(ulong Device, ulong Inode, uint User, uint Group)
{
    /// <summary>Follows symbolic links. Returns null if the file is missing, or the system cannot tell.</summary>
    public static FileIdentity? Of(string path)
    {
        const int WantsOwnerAndInode = 0x118, InodeWord = 4;
        const int UserField = 5, GroupField = 6, MajorField = 34, MinorField = 35;
        if (!OperatingSystem.IsLinux())
            return null;
        Span<ulong> words = stackalloc ulong[32];
        try
        {
            if (Libc.Stat(Libc.CurrentDirectory, path, 0, WantsOwnerAndInode, words) != 0)
                return null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;   // the C library is older than statx
        }

        var fields = MemoryMarshal.Cast<ulong, uint>(words);
        var device = DeviceNumber(fields[MajorField], fields[MinorField]);
        return new FileIdentity(device, words[InodeWord], fields[UserField], fields[GroupField]);
    }

    public static FileIdentity? OfDescriptor(int descriptor) => Of($"/proc/self/fd/{descriptor}");

    /// <summary>Gives another file to this file's user and group. Returns false if the system refuses.</summary>
    public bool TryCopyOwnerTo(SafeHandle file) => Libc.ChangeOwner(file, User, Group) == 0;

    /// <summary>Does the same for a new folder, unless it has any entry or is a link to another name.</summary>
    /// <param name="path">The new folder.</param>
    /// <param name="isChild">True if the new folder must also be directly in this one.</param>
    public bool TryCopyOwnerToEmptyFolder(string path, bool isChild = false)
    {
        // Another user may replace the path meanwhile, so the checks and the change use one open folder.
        var descriptor = Libc.Open(path + "/.", flags: 0);
        if (descriptor < 0)
            return false;
        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        var opened = new DirectoryInfo($"/proc/self/fd/{descriptor}");
        if (isChild && Of($"{opened.FullName}/..") != this)
            return false;
        var hasSameName = Path.GetFileName(opened.LinkTarget) == Path.GetFileName(path.TrimEnd('/'));
        return hasSameName && !opened.EnumerateFileSystemInfos().Any() && TryCopyOwnerTo(folder);
    }

    // The encoding of st_dev, for the kernel's 12-bit major and 20-bit minor numbers.
    private static ulong DeviceNumber(ulong major, ulong minor) => (minor >> 8 << 20) | (major << 8) | (minor & 0xff);
}
