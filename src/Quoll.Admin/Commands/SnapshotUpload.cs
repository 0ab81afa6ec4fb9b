using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Server.Files;
using Quoll.Storage;
using Quoll.Tools.Backups;

namespace Quoll.Admin.Commands;

/// <summary>Turns the snapshot that an operator sends into a <see cref="PendingRestore"/>.</summary>
internal sealed class SnapshotUpload(DataDirectory directory)
{
    private readonly string _folder = new PendingRestore(directory).Folder;

    /// <summary>Saves an uploaded snapshot as the first state of a new epoch. Returns the zxid at which the upload ends.</summary>
    /// <param name="upload">The snapshot.</param>
    /// <param name="own">This server's last transaction.</param>
    /// <param name="maxRecord">The longest record that this server reads at its start.</param>
    /// <param name="stop">The caller has left.</param>
    /// <exception cref="InvalidDataException">The upload is not a whole snapshot that this server can load.</exception>
    public async Task<Zxid> SaveAsync(Stream upload, Zxid own, int maxRecord, CancellationToken stop)
    {
        PrivateFiles.CreateFolder(_folder);
        directory.Disk.SyncDirectory(directory.Snapshots);
        var path = Path.Combine(_folder, "upload");
        try
        {
            await using (var file = PrivateFiles.Create(path))
                await upload.CopyToAsync(file, stop);
            var (state, _, mismatch) = DirectoryPast.LoadSnapshot(path);
            if (mismatch is not null)
                throw new InvalidDataException($"{mismatch}. To restore anyway, use quoll restore --ignore-digests.");
            var (last, now) = (state.LastZxid, DateTimeOffset.UtcNow);
            var promised = new EpochFiles(directory.Disk, directory.Snapshots).Read(own).Accepted;
            var record = RestoredDirectory.Renew(state, Zxid.OfEpoch(promised), now);
            new MemberNotes(directory.Disk, _folder).Save(MemberNotes.History, record);
            var staging = Directory.CreateDirectory(Path.Combine(_folder, "unchecked")).FullName;
            Release(RestoredDirectory.WriteSnapshot(state, staging, now), maxRecord);
            return last;
        }
        catch
        {
            // Otherwise the next start could take a snapshot that the caller believes was refused.
            Directory.Delete(_folder, recursive: true);
            throw;
        }
    }

    // The next start takes the snapshot only once it has been read with that start's limit.
    private void Release(string snapshot, int maxRecord)
    {
        using (var reader = new SnapshotReader(directory.Disk, snapshot, maxRecord))
            reader.ReadAll(new SnapshotBody.Nobody());
        directory.Disk.Rename(snapshot, Path.Combine(_folder, Path.GetFileName(snapshot)));
        directory.Disk.SyncDirectory(_folder);
    }
}
