using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Disk;

/// <summary>
/// A small file system for a test: in memory (tmpfs), or ext4 on a loop device over a sparse file. Mounting requires root; without it the
/// test is skipped with a message.
/// </summary>
internal sealed class Mount : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("quoll-mount-").FullName;
    private readonly List<string> _mounted = [];

    private Mount()
    {
    }

    /// <summary>The mount point.</summary>
    public string Path => System.IO.Path.Combine(_home, "disk");

    private string Filler => System.IO.Path.Combine(Path, "filler");

    private string Pool => System.IO.Path.Combine(_home, "pool");

    private string Image => System.IO.Path.Combine(_home, "image");

    public static Mount Of(string fileSystem, int megabytes) => fileSystem switch
    {
        "tmpfs" => Make(mount => mount.Attach(mount.Path, "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs")),
        "ext4" => Make(mount => mount.AttachImage(mount.Image, megabytes)),
        _ => throw new UnreachableException(),
    };

    /// <summary>An ext4 that is larger than its backing store: when the backing store is full, the device fails.</summary>
    public static Mount Thin(int megabytes, int backing) => Make(mount =>
    {
        mount.Attach(mount.Pool, "-t", "tmpfs", "-o", $"size={backing}m", "tmpfs");
        mount.AttachImage(System.IO.Path.Combine(mount.Pool, "image"), megabytes);
    });

    public void MakeReadOnly() => Run("mount", "-o", "remount,ro", Path);

    /// <summary>Fills the file system.</summary>
    public void Fill() => FillUp(Filler);

    public void GiveRoom() => File.Delete(Filler);

    /// <summary>Fills the backing store of a thin disk.</summary>
    public void StarveDevice() => FillUp(System.IO.Path.Combine(Pool, "filler"));

    /// <summary>Frees the backing store and remounts the disk, so that everything is read from the device again.</summary>
    public void RepairDevice()
    {
        Run("umount", Path);
        _mounted.Remove(Path);
        File.Delete(System.IO.Path.Combine(Pool, "filler"));

        // Another mount namespace may still have the failed file system, which the same image would bring back.
        File.Copy(System.IO.Path.Combine(Pool, "image"), Image);
        Attach(Path, "-o", "loop", Image);
    }

    public void Dispose()
    {
        for (var i = _mounted.Count - 1; i >= 0; i--)
            Run("umount", "--lazy", _mounted[i]);
        Directory.Delete(_home, recursive: true);
    }

    private static Mount Make(Action<Mount> attach)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting a file system needs root");
        Prerequisites.Require("mkfs.ext4");
        var mount = new Mount();
        try
        {
            attach(mount);
            return mount;
        }
        catch
        {
            mount.Dispose();
            throw;
        }
    }

    private static void FillUp(string path)
    {
        var block = new byte[64 * 1024];
        using var file = File.OpenHandle(path, FileMode.Append, FileAccess.Write);
        for (var size = block.Length; size >= 512; size /= 2)
        {
            try
            {
                while (true)
                    RandomAccess.Write(file, block.AsSpan(0, size), RandomAccess.GetLength(file));
            }
            catch (IOException)
            {
                // No space for a block of this size; smaller ones may still fit.
            }
        }
    }

    private void AttachImage(string image, int megabytes)
    {
        using (var file = File.Create(image))
            file.SetLength(megabytes * 1024L * 1024L);
        Run("mkfs.ext4", "-q", "-m", "0", image);
        Attach(Path, "-o", "loop", image);
    }

    private void Attach(string point, params string[] how)
    {
        Directory.CreateDirectory(point);
        if (CommandRun.Of("mount", [.. how, point]) is { ExitCode: not 0 } run)
        {
            // Without the temporary path, the summary lists all these tests under one reason.
            var reason = run.Errors.Replace($"{point}: ", "", StringComparison.Ordinal);
            Assert.Skip($"this machine refuses to mount file systems: {reason}");
        }

        _mounted.Add(point);
    }

    private static void Run(string program, params string[] arguments) => CommandRun.Of(program, arguments).Success();
}
