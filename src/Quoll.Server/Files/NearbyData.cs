using Quoll.Storage;

namespace Quoll.Server.Files;

/// <summary>
/// Finds snapshots and logs that are one folder away from where the server reads them: after a copy was unpacked at the
/// wrong level, or because <c>dataDir</c> was taken from the output of <c>conf</c>, which ends in <c>version-2</c>.
/// </summary>
internal static class NearbyData
{
    private const int MaxSubfolders = 100;

    /// <summary>The folder with the files; null if there is none.</summary>
    /// <param name="directory">The value of <c>dataDir</c> or <c>dataLogDir</c>.</param>
    /// <param name="own">The folders that the server reads.</param>
    public static string? Find(string directory, params string[] own)
    {
        if (!own.Contains(directory) && HasData(directory))
            return directory;
        if (HasData(Path.Combine(directory, DataFiles.Version)))
            return null;
        var below = Directory.Exists(directory)
            ? Directory.EnumerateDirectories(directory, "*", new EnumerationOptions()).Take(MaxSubfolders)
            : [];
        return below.Append(Path.GetDirectoryName(directory) ?? directory)
            .Select(folder => Path.Combine(folder, DataFiles.Version)).Except(own).FirstOrDefault(HasData);
    }

    private static bool HasData(string folder)
    {
        try
        {
            var disk = new FileDisk();
            return DataFiles.Snapshots(disk, folder).Count > 0 || DataFiles.Logs(disk, folder).Count > 0;
        }
        catch (UnauthorizedAccessException)
        {
            return false;   // a folder that the server may not read must not stop its start
        }
    }
}
