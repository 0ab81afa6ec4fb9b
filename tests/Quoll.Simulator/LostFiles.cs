using Quoll.Storage;

namespace Quoll.Simulator;

/// <summary>Takes files from stopped servers.</summary>
internal static class LostFiles
{
    /// <summary>
    /// Replaces the disk of a stopped server. Only the ensemble configuration is left, which shows that the server is
    /// not new. If logs have a
    /// volume of their own, only that is replaced. False if the server has no list.
    /// </summary>
    public static bool TryLoseFiles(this SimServer server, Simulation simulation)
    {
        if (server.Peer is not null || new MembersFile(server.Disk, SimServer.Directory).Read() is null)
            return false;
        simulation.Say($"{server.Id} loses its files");
        if (!simulation.Traits.LosesLog)
        {
            server.Delete(SimServer.Directory, name => name != MembersFile.Name);
            return true;
        }

        server.Delete(server.LogDirectory, _ => true);

        // An operator has copied a snapshot, and named it after the day.
        var oldest = DataFiles.Snapshots(server.Disk, SimServer.Directory)[0].Path;
        server.Disk.Put(Path.Combine(SimServer.Directory, "snapshot.202612180930"), server.Disk.Get(oldest));
        return true;
    }

    /// <summary>Empties the record of a stopped server's history, as if Apache's server had written the directory.</summary>
    public static void LoseRecord(this SimServer server) => server.Disk.Put(
        Path.Combine(SimServer.Directory, MemberNotes.History), []);

    /// <summary>Does what <c>quoll rejoin</c> does.</summary>
    public static void RequestRejoin(this SimServer server, long from)
    {
        var request = Hosting.RejoinRequest.Of(from, server.WallClock);
        server.Disk.Put(Path.Combine(SimServer.Directory, MemberNotes.Rejoin), request.ToBytes());
        server.Do(peer => peer.OnRejoinRequested());
    }

    /// <summary>Puts other files in place of all those of a stopped server.</summary>
    public static void ReplaceFiles(this SimServer server, Dictionary<string, byte[]> files)
    {
        // Path.GetDirectoryName would change the separators on Windows, and the disk compares paths as text.
        var directories = server.Disk.Paths.Select(path => path[..^(Path.GetFileName(path).Length + 1)]);
        foreach (var directory in directories.Distinct().ToList())
            server.Delete(directory, _ => true);
        foreach (var (path, bytes) in files)
            server.Disk.Put(path, bytes);
        server.Lanes.NamedFolders.AddRange(files.Keys.Where(path => path.Contains("aside.", StringComparison.Ordinal)));
    }

    /// <summary>Deletes files of a stopped server.</summary>
    public static void Delete(this SimServer server, string directory, Func<string, bool> which)
    {
        // A fault that waits for the server's next start must not stop this deletion.
        server.Disk.SyncsLeft = server.Disk.NamesLeft = null;
        foreach (var name in server.Disk.List(directory).Where(which))
            server.Disk.Delete(Path.Combine(directory, name));
        server.Disk.SyncDirectory(directory);
        server.Mirror.OnLost(DataFiles.Snapshots(server.Disk, SimServer.Directory).LastOrDefault().Zxid.Value);
    }
}
