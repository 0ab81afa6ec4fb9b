using System.Globalization;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Files;

/// <summary>The file <c>quoll.backup</c> in a data directory has the time of its last good backup.</summary>
internal static class BackupNote
{
    public const string Name = "quoll.backup";

    /// <summary>A daily backup that is this old has failed.</summary>
    public static readonly TimeSpan TooOld = TimeSpan.FromHours(26);

    public static void Save(string dataDir, DateTimeOffset time)
    {
        var draft = Path.Combine(dataDir, $"{Name}.{Environment.ProcessId}");
        using (var text = new StreamWriter(PrivateFiles.CreateForAll(draft)))
            text.WriteLine(time.ToString("O", CultureInfo.InvariantCulture));
        SharedFiles.Replace(draft, Path.Combine(dataDir, Name));
    }

    /// <summary>The age of the last good backup; null if none is known.</summary>
    public static TimeSpan? AgeIn(string dataDir)
    {
        try
        {
            var path = Path.Combine(dataDir, Name);
            var text = File.Exists(path) ? File.ReadAllText(path) : "";
            return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time) ? DateTimeOffset.UtcNow - time : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;   // the server's log and doctor report a disk that can't be read
        }
    }
}
