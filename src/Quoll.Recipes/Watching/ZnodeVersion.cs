using Quoll.Protocol.Records;

namespace Quoll.Recipes.Watching;

/// <summary>
/// Identifies one version of one znode's data. The zxids alone do not: servers whose data was deleted give out the same
/// zxids again.
/// </summary>
internal readonly record struct ZnodeVersion(long Czxid, long Mzxid, long Mtime)
{
    public static ZnodeVersion Of(Stat stat) => new(stat.Czxid, stat.Mzxid, stat.Mtime);
}
