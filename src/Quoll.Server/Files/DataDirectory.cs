using Quoll.Protocol.Platform;
using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Server.Files;

/// <summary>Creates and locks a server's data directory, so that no second server uses it.</summary>
internal sealed class DataDirectory : IDisposable
{
    private const string LockName = "quoll.lock";

    private readonly List<FileStream> _locks = [];

    public DataDirectory(StorageSettings settings, IDisk disk)
    {
        Disk = disk;
        Snapshots = Path.Combine(settings.DataDir, DataFiles.Version);
        Logs = Path.Combine(settings.LogDir, DataFiles.Version);
        Usable = ReadSnapshotsAgain();
        try
        {
            CreateAgain();
            Lock(settings.DataDir);
            if (settings.LogDir != settings.DataDir)
                Lock(settings.LogDir);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public IDisk Disk { get; }

    public string Snapshots { get; }

    public string Logs { get; }

    /// <summary>The snapshots that count. A file that was whole once is not read again.</summary>
    public UsableSnapshots Usable { get; }

    /// <summary>The snapshots that count, for a caller whose data depends on the answer.</summary>
    public UsableSnapshots ReadSnapshotsAgain() => new(Disk, Snapshots, Logs);

    /// <summary>Creates missing directories.</summary>
    public void CreateAgain()
    {
        Create(Path.GetFullPath(Snapshots));
        Create(Path.GetFullPath(Logs));
    }

    /// <summary>Bytes of all files in a directory.</summary>
    public static long SizeOf(string directory) => TotalSize(new DirectoryInfo(directory).EnumerateFiles());

    /// <summary>Bytes of those files that still exist: the server renames and deletes files while they are listed.</summary>
    public static long TotalSize(IEnumerable<FileInfo> files) => files.Where(file => file.Exists).Sum(file => file.Length);

    /// <summary>
    /// True if the server may start with an empty directory. With <c>db.autocreate=false</c>, an empty directory means that the disk was
    /// lost, unless the operator has created the file <c>initialize</c>.
    /// </summary>
    public bool MayBeNew(StorageSettings settings)
    {
        var marker = MarkerOfNew(settings);
        if (!File.Exists(marker))
            return settings.CreateDatabase;
        Disk.Delete(marker);
        return true;
    }

    /// <summary>True if a server has locked this directory.</summary>
    public static bool IsLocked(string directory)
    {
        var path = Path.Combine(directory, LockName);
        try
        {
            if (File.Exists(path))
                SharedFiles.OpenRead(path).Dispose();
            return false;
        }
        catch (IOException e) when (SharedFiles.IsLocked(e))
        {
            return true;
        }
    }

    /// <summary>The file that marks a server as new.</summary>
    public static string MarkerOfNew(StorageSettings settings) => Path.Combine(settings.LogDir, "initialize");

    public void Dispose()
    {
        foreach (var file in _locks)
            file.Dispose();
    }

    // A new directory survives a crash only after its parent is synced.
    private void Create(string directory)
    {
        if (Disk.DirectoryExists(directory) || Path.GetDirectoryName(directory) is not { } parent)
            return;
        Create(parent);
        Disk.CreateDirectory(directory);
        Disk.SyncDirectory(parent);
    }

    private void Lock(string directory)
    {
        var path = Path.Combine(directory, LockName);
        try
        {
            _locks.Add(new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException e) when (SharedFiles.IsLocked(e))
        {
            throw new StorageException($"{directory} is in use by another server ({path} is locked): {e.Message}");
        }
    }
}
