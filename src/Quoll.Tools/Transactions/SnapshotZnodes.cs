using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Tools.Transactions;

/// <summary>Reads the path, ACL key and stat of each znode in a snapshot, without loading the tree.</summary>
internal sealed class SnapshotZnodes(Action<string, long, StatPersisted> takeZnode, CancellationToken stop)
    : ISnapshotHandler
{
    /// <summary>Receives each ACL with its key, before the first znode. The open ACL may have no entry.</summary>
    public Action<long, AclRow[]>? TakeAcl { get; init; }

    public void Read(string file)
    {
        using var reader = new SnapshotReader(new FileDisk { IsReadOnly = true }, file, LimitSettings.MaxRecordSize);
        reader.ReadAll(this);
    }

    public void OnAcl(long key, JuteVector<Acl> acl) => TakeAcl?.Invoke(key, AclList.Decode(acl));

    public void OnZnode(JuteBytes path, JuteBytes data, long aclKey, in StatPersisted stat)
    {
        stop.ThrowIfCancellationRequested();
        takeZnode(path.Length == 0 ? "/" : path.ToString(), aclKey, stat);
    }

    public void OnSession(long sessionId, int timeout)
    {
    }

    public void OnDigest(Zxid zxid, int version, long digest)
    {
    }
}
