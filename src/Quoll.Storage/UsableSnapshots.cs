using System.Collections.Concurrent;
using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>A snapshot that counts.</summary>
/// <param name="Zxid">The log continues it after this transaction.</param>
/// <param name="Path">Its file.</param>
/// <param name="End">The last transaction that it may contain: Apache's server continues to apply changes while it writes the file.</param>
internal sealed record UsableSnapshot(Zxid Zxid, string Path, Zxid End);

/// <summary>
/// The rule for which snapshots of a directory count: those that are whole, and whose content fits their name. An instance reads each
/// usable file only once.
/// </summary>
/// <param name="disk">The disk.</param>
/// <param name="snapshots">The directory of the snapshots.</param>
/// <param name="logs">The directory of the logs.</param>
internal sealed class UsableSnapshots(IDisk disk, string snapshots, string logs)
{
    /// <summary>A snapshot is whole even if a server's limit for znodes is too small for it.</summary>
    private const int MaxPart = 1 << 29;

    private readonly ConcurrentDictionary<(string Path, long Length), Zxid?> _ends = [];

    /// <summary>The newest snapshot that counts; null if there is none.</summary>
    public UsableSnapshot? Newest() => NewestFirst(_ => true).FirstOrDefault();

    /// <summary>The snapshots that count. Each file is read when the enumeration reaches it.</summary>
    /// <param name="isWanted">Selects the files by the zxid in their names.</param>
    public IEnumerable<UsableSnapshot> NewestFirst(Func<Zxid, bool> isWanted) =>
        Enumerable.Reverse(DataFiles.Snapshots(disk, snapshots)).Where(file => isWanted(file.Zxid)).Select(Read).OfType<UsableSnapshot>();

    /// <summary>Judges a whole file by the zxid at which its content ends; null if it is an old copy under a newer name.</summary>
    public UsableSnapshot? Judge((Zxid Zxid, string Path) file, Zxid? end)
    {
        var (name, path) = file;
        if (end is not { } last || last == name)
            return new UsableSnapshot(name, path, name);
        if (last < name)
            return HidesNothing(name) ? new UsableSnapshot(name, path, name) : null;

        // Without a log, a server that continued after the name would use zxids again that the file contains.
        return new UsableSnapshot(DataFiles.Logs(disk, logs).Count == 0 ? last : name, path, last);
    }

    // Operators rename the only file of a directory, so that its zxids continue in a later epoch.
    private bool HidesNothing(Zxid name) =>
        DataFiles.Snapshots(disk, snapshots).Count == 1 && DataFiles.Logs(disk, logs).TrueForAll(log => log.Zxid > name);

    private UsableSnapshot? Read((Zxid Zxid, string Path) file)
    {
        try
        {
            using var reader = new SnapshotReader(disk, file.Path, MaxPart);
            var key = (file.Path, reader.Length);
            if (_ends.TryGetValue(key, out var known))
                return Judge(file, known);
            reader.ReadAll(new SnapshotBody.Nobody());
            return Judge(file, _ends[key] = reader.LastFor(file.Zxid));
        }
        catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
        {
            return null;   // it is damaged, still being written by Apache's server, or was just purged
        }
    }
}
