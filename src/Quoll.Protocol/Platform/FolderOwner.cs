using Microsoft.Win32.SafeHandles;

namespace Quoll.Protocol.Platform;

/// <summary>
/// Gives the new files of a server that runs as root to the owner of their folder, so that the server can run as that
/// user again. The caller then opens the file as usual. That user can replace any name by a link at any time, so only
/// an entry that was just created in an open folder changes hands, and it goes to the owner of that same folder.
/// </summary>
/// <param name="onRefused">Called once, with the path, if the system refuses to change an owner.</param>
internal sealed class FolderOwner(Action<string> onRefused)
{
    private const string Status = "/proc/self/status";
    private int _refusals;

    /// <summary>
    /// True for root on Linux with CAP_CHOWN, CAP_DAC_OVERRIDE and CAP_FOWNER, the bits 0xb. In a container that lacks
    /// them, root could not use a file that it has given away.
    /// </summary>
    public static bool IsRoot { get; } = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
        && File.Exists(Status) && File.ReadLines(Status).Any(ShowsRights);

    /// <summary>Creates an empty file in place of whatever an earlier run has left under that name.</summary>
    public void PrepareTemporaryFile(string path) => Prepare(path, (entry, owner) =>
    {
        File.Delete(entry);
        return TryCreateFile(entry, owner, isPrivate: false);
    });

    /// <summary>Creates a missing file. Only its user and group may read a private one.</summary>
    public void PrepareFile(string path, bool isPrivate = false) =>
        Prepare(path, (entry, owner) => Path.Exists(entry) || TryCreateFile(entry, owner, isPrivate));

    /// <summary>Creates a missing folder, and its missing parents.</summary>
    public void PrepareFolder(string path)
    {
        if (Path.Exists(path) || Path.GetDirectoryName(path) is not { } parent)
            return;
        PrepareFolder(parent);
        Prepare(path, (entry, owner) =>
            owner.TryCopyOwnerToEmptyFolder(Directory.CreateDirectory(entry).FullName, isChild: true));
    }

    private static bool ShowsRights(string line) => line.Split('\t') is ["CapEff:", [.., 'b' or 'f']];

    private static bool TryCreateFile(string entry, FileIdentity owner, bool isPrivate)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        using var file = isPrivate ? PrivateFiles.Open(entry, options, UnixFileMode.GroupRead) : new(entry, options);
        return owner.TryCopyOwnerTo(file.SafeFileHandle);
    }

    private void Prepare(string path, Func<string, FileIdentity, bool> tryCreate)
    {
        if (!IsRoot)
            return;
        var descriptor = Libc.Open(Path.GetDirectoryName(Path.GetFullPath(path)) + "/.", Libc.CloseOnExec);
        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        if (FileIdentity.OfDescriptor(descriptor) is not { User: not 0 } owner)
            return;
        try
        {
            var isGiven = tryCreate($"/proc/self/fd/{descriptor}/{Path.GetFileName(path)}", owner);
            if (!isGiven && Interlocked.Exchange(ref _refusals, 1) == 0)
                onRefused(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The caller's own attempt reports the error, such as a full disk, and names the real path.
        }
    }
}
