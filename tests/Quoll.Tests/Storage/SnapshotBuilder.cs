using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>Writes a snapshot part by part, as an Apache server might have: fuzzy, with holes in its tables, and the like.</summary>
internal sealed class SnapshotBuilder(long zxid)
{
    private readonly List<(long Id, int Timeout)> _sessions = [];
    private readonly List<(long Key, AclRow[] Entries)> _acls = [];
    private readonly List<(string Path, string? Data, long AclKey, StatPersisted Stat)> _znodes = [("", "", -1, default)];
    private (long Zxid, int Version, ulong Digest)? _digest;

    public SnapshotBuilder Session(long id, int timeout = 10_000)
    {
        _sessions.Add((id, timeout));
        return this;
    }

    public SnapshotBuilder Acl(long key, params AclRow[] entries)
    {
        _acls.Add((key, entries));
        return this;
    }

    /// <summary>Adds a znode that was created at a zxid. The first one may be the root, with an empty path.</summary>
    public SnapshotBuilder Znode(
        string path, long created = 1, int cversion = 0, long? pzxid = null, long aclKey = -1, long owner = 0, string? data = "data")
    {
        if (path.Length == 0)
            _znodes.Clear();
        var time = created * 1000;
        _znodes.Add((path, data, aclKey, new StatPersisted(created, created, time, time, 0, cversion, 0, owner, pzxid ?? created)));
        return this;
    }

    public SnapshotBuilder Digest(long at, ulong digest, int version = TreeDigest.Version)
    {
        _digest = (at, version, digest);
        return this;
    }

    /// <summary>Writes the file and returns its path.</summary>
    public string Write(IDisk disk, SnapshotCompression compression = SnapshotCompression.None)
    {
        using var file = new SnapshotFileWriter(disk, LogFiles.Directory, new Zxid(zxid), compression);
        var body = new Bytes().Int(_sessions.Count);
        foreach (var (id, timeout) in _sessions)
            body.Long(id).Int(timeout);
        body.Int(_acls.Count);
        foreach (var (key, entries) in _acls)
            body.Long(key).Raw(Txns.Encode((ref writer) => writer.Write(new AclList(entries).Vector)));
        foreach (var (path, data, aclKey, stat) in _znodes)
            body.String(path).String(data).Long(aclKey).Raw(Txns.Encode((ref writer) => writer.Write(stat)));
        file.Write(body.String("/").ToArray());
        file.Seal();
        if (_digest is var (at, version, digest))
        {
            file.Write(new Bytes().Long(at).Int(version).Long((long)digest).ToArray());
            file.Seal();
        }

        file.Complete();
        return file.FilePath;
    }
}
