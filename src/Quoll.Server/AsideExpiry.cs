using Microsoft.Extensions.Logging;
using Quoll.Core.Zab;
using Quoll.Server.Peers;

namespace Quoll.Server;

/// <summary>Deletes old folders of files that were set aside. Those of a history that is known to differ stay.</summary>
internal static class AsideExpiry
{
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    public static void Run(IEnumerable<string> directories, DateTimeOffset now, ILogger logger)
    {
        foreach (var folder in directories.Distinct().SelectMany(Directory.GetDirectories))
        {
            if (AsideFolders.TimeOfExpiring(Path.GetFileName(folder)) is not { } made || now - made < KeptFor)
                continue;
            Directory.Delete(folder, recursive: true);
            logger.AsideExpired(folder, KeptFor.Days);
        }
    }
}
