using Quoll.Interop.Disk;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>The disk of one server, which can stall or fill up.</summary>
/// <param name="library">The compiled <c>diskfault.c</c>.</param>
internal sealed class FaultyDisk(string library) : IDisposable
{
    private readonly TempDirectory _files = new();
    private Mount? _mount;

    public Dictionary<string, string> Environment =>
        new() { ["LD_PRELOAD"] = library, ["QUOLL_DISK_FAULT"] = Switch, ["QUOLL_DISK_HANGS"] = Hangs };

    /// <summary>The directory of the snapshots and logs of a Quoll server.</summary>
    public string VersionDirectory => Path.Combine(_mount!.Path, "version-2");

    private string Switch => _files.File("fault");

    private string Hangs => _files.File("hangs");

    /// <summary>Mounts a data directory that can be filled, and returns the settings for a Quoll server.</summary>
    public string[] MountFor(int number)
    {
        _mount ??= Mount.Of("tmpfs", 256);
        File.WriteAllText(Path.Combine(_mount.Path, "myid"), $"{number}");
        return [$"dataDir={_mount.Path}", "autopurge.purgeInterval=30s"];
    }

    public ActiveFault Stall()
    {
        File.Delete(Hangs);
        File.WriteAllText(Switch, "sync-hangs");
        return new ActiveFault(() => Task.FromResult(File.Exists(Hangs)), () => File.Delete(Switch));
    }

    /// <summary>Fills the disk, and takes what the server frees, until the server logs that its disk is full.</summary>
    public ActiveFault Fill(ServerProcess server)
    {
        var (mount, before) = (_mount!, Complaints());
        mount.Fill();
        return new ActiveFault(HasNoticed, mount.GiveRoom);

        int Complaints() => server.WholeOutput.AsSpan().Count("the transaction log disk is full");

        Task<bool> HasNoticed()
        {
            mount.Fill();
            return Task.FromResult(Complaints() > before);
        }
    }

    /// <summary>Does what docs/operate/recovery.md tells an operator to do with a corrupt log.</summary>
    public void RemoveData()
    {
        foreach (var entry in new DirectoryInfo(VersionDirectory).GetFileSystemInfos())
        {
            if (entry is DirectoryInfo folder)
                folder.Delete(recursive: true);
            else if (entry.Name != "quoll.members")
                entry.Delete();
        }
    }

    public void Dispose()
    {
        _mount?.Dispose();
        _files.Dispose();
    }
}
