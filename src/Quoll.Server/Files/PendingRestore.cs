using System.Text;
using Quoll.Core.Zab;
using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Server.Files;

/// <summary>
/// A snapshot from the admin server that replaces the history at the next start. It waits in the folder
/// <c>quoll.restore</c> with its <see cref="HistoryRecord"/>, and the history goes to a folder <c>aside</c>. Each step
/// can be repeated after a crash.
/// </summary>
internal sealed class PendingRestore(DataDirectory directory)
{
    public const string Name = "quoll.restore";

    public string Folder { get; } = Path.Combine(directory.Snapshots, Name);

    /// <summary>Replaces the history, if a snapshot waits. Returns the folders that have the old one.</summary>
    /// <param name="now">Milliseconds since 1970, for the names of these folders.</param>
    public IReadOnlyList<string> Install(long now)
    {
        var (disk, aside) = (directory.Disk, new AsideFolder(directory.Disk, AsideFolders.NameOf(now)));
        if (DataFiles.Snapshots(disk, Folder) is [.., var (_, path)])
        {
            new NewestLogFile(disk, directory.Snapshots, directory.Logs).Forget();
            new HistoryFiles(disk, directory.Snapshots, directory.Logs, LimitSettings.MaxRecordSize).KeepOnly(null, aside);
            var notes = new MemberNotes(disk, directory.Snapshots);
            var record = new MemberNotes(disk, Folder).Read(MemberNotes.History);
            notes.Save(MemberNotes.History, Encoding.UTF8.GetBytes(record ?? ""));
            notes.Save(MemberNotes.Alone, []);
            disk.Rename(path, Path.Combine(directory.Snapshots, Path.GetFileName(path)));
            disk.SyncDirectory(directory.Snapshots);
        }

        if (disk.DirectoryExists(Folder))
            Directory.Delete(Folder, recursive: true);
        return aside.Paths;
    }
}
