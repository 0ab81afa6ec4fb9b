using Quoll.Protocol.Platform;
using Quoll.Storage;

namespace Quoll.Tools.Backups;

/// <summary>Backups in a folder.</summary>
internal sealed class FolderStore(string folder) : IBackupStore
{
    private const string Unfinished = ".part";
    private readonly FileDisk _disk = new();
    private (FileIdentity Owner, Action<string> Warn)? _handOver;

    /// <summary>
    /// Creates the folder if it is missing. Root gives a new folder to the server's user, whose next backup must use
    /// it, and likewise the new files in a folder that this user owns or has files in. No other user gets them, because
    /// that would reveal the data.
    /// </summary>
    public void PrepareFor(string dataDirectory, Action<string> warn)
    {
        var isNew = !Directory.Exists(folder);
        PrivateFiles.CreateFolder(folder);
        if (!Environment.IsPrivilegedProcess || FileIdentity.Of(dataDirectory) is not { User: not 0 } owner)
            return;
        if (isNew && !owner.TryCopyOwnerToEmptyFolder(folder))
            warn(
                $"Cannot change the owner of {folder} to user {owner.User}. Backups run by that user need write access "
                + "to the folder.");
        if (Directory.EnumerateFiles(folder).Prepend(folder).Any(path => FileIdentity.Of(path)?.User == owner.User))
            _handOver = (owner, warn);
    }

    public Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken stop)
    {
        if (!Directory.Exists(folder))
            throw new DirectoryNotFoundException($"There is no folder {folder}.");

        // Another backup may rename or delete a file meanwhile.
        var files = new DirectoryInfo(folder).EnumerateFiles().Where(file => file.Exists);
        return Task.FromResult<IReadOnlyList<StoredFile>>([.. files.Select(file => new StoredFile(file.Name, VersionOf(file)))]);
    }

    public async Task ReadAsync(string name, Stream to, CancellationToken stop)
    {
        await using var file = SharedFiles.OpenRead(PathOf(name));
        await file.CopyToAsync(to, 1 << 20, stop);
    }

    public async Task WriteAsync(string name, Func<Stream, Task> write, CancellationToken stop)
    {
        var part = PathOf(name) + Unfinished;
        try
        {
            await using (var file = PrivateFiles.Create(part))
            {
                if (_handOver is var (owner, warn) && !owner.TryCopyOwnerTo(file.SafeFileHandle))
                {
                    warn(
                        $"Cannot change the owner of {PathOf(name)} to user {owner.User}. Backups run by that user "
                        + "need read access to the file.");
                }

                await write(file);
                FileSync.Sync(file);
            }

            File.Move(part, PathOf(name));
            _disk.SyncDirectory(folder);
        }
        catch
        {
            File.Delete(part);
            throw;
        }
    }

    public Task DeleteAsync(string name, CancellationToken stop)
    {
        File.Delete(PathOf(name));
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        // A folder holds nothing open.
    }

    private static string VersionOf(FileInfo file) => FormattableString.Invariant($"{file.Length} {file.LastWriteTimeUtc.Ticks}");

    private string PathOf(string name) => Path.Combine(folder, name);
}
