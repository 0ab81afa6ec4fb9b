using System.Globalization;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Cli.Toolkit;

/// <summary>Writes the parts of a snapshot as Apache's <c>SnapshotFormatter</c> does.</summary>
/// <param name="write">Writes a line.</param>
/// <param name="withData">Write the data of the znodes, and not only its length.</param>
internal sealed class SnapshotDetails(Action<string> write, bool withData) : ISnapshotHandler
{
    private readonly List<(long Id, int Timeout)> _sessions = [];
    private readonly Dictionary<long, int> _ephemerals = [];
    private long _last;

    public void OnSession(long sessionId, int timeout) => _sessions.Add((sessionId, timeout));

    public void OnAcl(long key, JuteVector<Acl> acl)
    {
    }

    public void OnZnode(JuteBytes path, JuteBytes data, long aclKey, in StatPersisted stat)
    {
        _last = Math.Max(_last, Math.Max(stat.Mzxid, stat.Pzxid));
        _ephemerals[stat.EphemeralOwner] = _ephemerals.GetValueOrDefault(stat.EphemeralOwner) + 1;
        write(string.Create(CultureInfo.InvariantCulture, $"""
            ----
            {(path.Length == 0 ? "/" : path.ToString())}
              cZxid = 0x{stat.Czxid:x14}
              ctime = {StatText.Date(stat.Ctime)}
              mZxid = 0x{stat.Mzxid:x14}
              mtime = {StatText.Date(stat.Mtime)}
              pZxid = 0x{stat.Pzxid:x14}
              cversion = {stat.Cversion}
              dataVersion = {stat.Version}
              aclVersion = {stat.Aversion}
              ephemeralOwner = 0x{stat.EphemeralOwner:x14}
              {(withData ? $"data = {Convert.ToBase64String(data.Span)}" : $"dataLength = {data.Length}")}
            """));
    }

    public void OnDigest(Zxid zxid, int version, long digest)
    {
    }

    /// <summary>Writes what follows the znodes.</summary>
    /// <param name="named">The zxid in the name of the file.</param>
    public void WriteEnd(long named)
    {
        write("----\nSession Details (sid, timeout, ephemeralCount):");
        foreach (var (id, timeout) in _sessions)
            write(string.Create(CultureInfo.InvariantCulture, $"0x{id:x14}, {timeout}, {_ephemerals.GetValueOrDefault(id)}"));
        write($"----\nLast zxid: 0x{Math.Max(named, _last):x}");
    }
}
