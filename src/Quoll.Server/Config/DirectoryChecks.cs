namespace Quoll.Server.Config;

/// <summary>
/// Checks the directories before the server writes into them. Above all it detects that dataLogDir was changed, or the two directories were
/// swapped, for a server that already has data: the server would start empty, without an error.
/// </summary>
internal static class DirectoryChecks
{
    /// <summary>The subdirectory of both directories in which Apache's server and Quoll keep their files.</summary>
    private const string Version = "version-2";

    public static void Check(StorageSettings storage, ConfigReport report)
    {
        var data = At("dataDir", storage.DataDir);
        var log = At("dataLogDir", storage.LogDir);
        var both = data.Path == log.Path ? (Place[])[data] : [data, log];
        foreach (var place in both.Where(place => place.Path.Length > 0))
            CheckDirectory(place, storage.CreateDirectories, report);

        if (both.Length == 1 || data.Path.Length == 0)
            return;

        if (HasFiles(log.Path, "snapshot.*"))
            report.Error(log.Setting, $"dataLogDir={log.Path}: it holds snapshots, which belong in dataDir");
        if (HasFiles(data.Path, "log.*"))
            report.Error(data.Setting, $"dataDir={data.Path}: it holds transaction logs; move them to dataLogDir first");

        Place At(string key, string path) => new(path, report.Find(key) ?? new Setting(key, path, null, null));
    }

    private static void CheckDirectory(Place place, bool mayCreate, ConfigReport report)
    {
        if (File.Exists(place.Path))
            report.Error(place.Setting, $"{place.Setting.Key}={place.Path}: it is a file or a broken link");
        else if (!mayCreate && !Directory.Exists(Path.Combine(place.Path, Version)))
            report.Error(place.Setting, $"{place.Setting.Key}={place.Path}: {Version} in it does not exist, and datadir.autocreate=false");
    }

    /// <summary>Returns false if the directory cannot be listed: the storage reports that error when it opens the directory.</summary>
    private static bool HasFiles(string directory, string pattern)
    {
        try
        {
            return Directory.EnumerateFiles(Path.Combine(directory, Version), pattern).Any();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private sealed record Place(string Path, Setting Setting);
}
