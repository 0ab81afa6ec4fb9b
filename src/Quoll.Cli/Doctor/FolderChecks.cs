using Quoll.Protocol.Platform;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Storage;
using Quoll.Tools.Findings;

namespace Quoll.Cli.Doctor;

/// <summary>Checks who can read a server's snapshots and logs, and reports those that a purge has kept.</summary>
internal static class FolderChecks
{
    public static List<Finding> Run(StorageSettings storage)
    {
        string[] directories = [storage.DataDir, storage.LogDir];
        try
        {
            return [.. directories.Distinct().SelectMany(Check)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [Finding.Skipped($"the permissions of the data files ({e.Message})")];
        }
    }

    private static IEnumerable<Finding> Check(string directory)
    {
        var (disk, folder) = (new FileDisk(), Path.Combine(directory, DataFiles.Version));
        var history = DataFiles.Snapshots(disk, folder).Concat(DataFiles.Logs(disk, folder));
        if (history.Any(file => PrivateFiles.IsReadableByAll(file.Path)))
        {
            yield return Finding.Warn(FindingKind.ReadableFiles,
                $"Every user of this machine can read all znodes from the files in {folder}, whatever their ACLs.",
                $"Run chmod o-rwx {ShellQuote.Quote(folder)}. Other readers then need the folder's group.");
        }

        var archive = Path.Combine(folder, Retention.Archive);
        if (Directory.Exists(archive))
        {
            yield return Finding.Ok(
                $"{archive} has {DataDirectory.MegabytesAside(archive)} MB of snapshots and logs from before Quoll's "
                + "first start. The server does not need that folder, and never deletes it");
        }
    }
}
