using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Subtrees;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>A znode at an earlier time. A part that is not known is null.</summary>
internal sealed record EarlierZnode(byte[]? Data, bool IsDataNull, AclRow[]? Acl, long Owner)
{
    /// <summary>The highest sequence counter that its path has had, also after that time.</summary>
    public long Counter { get; init; }

    /// <summary>Only the fields that show a <see cref="SignedPath"/> are current.</summary>
    public StatPersisted Stat { get; init; }
}

/// <summary>Reads a few znodes as they were before a transaction, from a snapshot and the log after it.</summary>
internal sealed class EarlierZnodes(IEnumerable<string> paths, Zxid before, CancellationToken stop) : ISnapshotHandler
{
    // Snapshots have no entry for the list that allows everything to everybody.
    private readonly Dictionary<long, AclRow[]> _acls = new() { [-1] = [new AclRow(Permissions.All, "world", "anyone")] };
    private readonly HashSet<string> _paths = [.. paths];
    private readonly Dictionary<string, EarlierZnode> _found = [];
    private readonly HighestCounters _counters = new();
    private long _bytes;

    /// <summary>Is told the total size of the values before another one is kept, and throws to refuse it.</summary>
    public Action<long>? Reserve { get; init; }

    public EarlierZnode? Find(string path) =>
        _found.TryGetValue(path, out var znode) ? znode with { Counter = _counters.Of(path) } : null;

    /// <exception cref="InvalidDataException">A file is damaged, or a part of the log is missing.</exception>
    public void Read(BackupSource source, Zxid snapshot, string file, Zxid last)
    {
        if (_paths.Count == 0)
            return;
        ReadSnapshot(source, file);
        var isWhole = source.Read(snapshot, last, (zxid, txn) =>
        {
            stop.ThrowIfCancellationRequested();
            _counters.Take(txn, _paths.Contains);
            foreach (var change in zxid >= before ? [] : LoggedChange.In(txn, _paths))
            {
                if (change.Data is not null || change.Acl is not null)
                    Keep(change.Path!, Apply(change, change.Kind == "create" ? null : Find(change.Path!)));
            }

            return true;
        });
        if (!isWhole)
            throw new InvalidDataException("A transaction log was deleted while it was being read. Try again.");
    }

    private void Keep(string path, EarlierZnode znode)
    {
        _bytes += (znode.Data?.Length ?? 0) - (_found.GetValueOrDefault(path)?.Data?.Length ?? 0);
        Reserve?.Invoke(_bytes);
        _found[path] = znode;
    }

    private static EarlierZnode Apply(LoggedChange change, EarlierZnode? before)
    {
        var (data, isNull) = change.Data is null ? (before?.Data, before?.IsDataNull == true) : (change.Data, change.IsDataNull);
        var (stat, zxid) = (before?.Stat ?? default, change.Header.Zxid);
        return new EarlierZnode(data, isNull, change.Acl ?? before?.Acl, before?.Owner ?? change.Owner)
        {
            Stat = change.Kind switch
            {
                "create" => stat with { Czxid = zxid, Mzxid = zxid, EphemeralOwner = change.Owner },
                "set" => stat with { Mzxid = zxid, Version = change.Version },
                _ => stat with { Aversion = change.Version },
            },
        };
    }

    public void ReadSnapshot(BackupSource source, string file)
    {
        if (_paths.Count == 0)
            return;
        using var reader = new SnapshotReader(source.Disk, file, BackupSource.MaxTxn);
        reader.ReadAll(this);
    }

    public void OnAcl(long key, JuteVector<Acl> acl) => _acls[key] = AclList.Decode(acl);

    // Apache's server goes on changing znodes while it writes a snapshot, so one there may be too new.
    public void OnZnode(JuteBytes path, JuteBytes data, long aclKey, in StatPersisted stat)
    {
        stop.ThrowIfCancellationRequested();
        var name = path.Length == 0 ? "/" : path.ToString();
        if (_paths.Contains(name) && stat.Czxid < before.Value)
        {
            _counters.Take(name, (uint)stat.Cversion);
            var then = stat.Mzxid < before.Value ? data.Span.ToArray() : null;
            var acl = _acls.GetValueOrDefault(aclKey);
            Keep(name, new EarlierZnode(then, data.IsNull, acl, stat.EphemeralOwner) { Stat = stat });
        }
    }

    public void OnSession(long sessionId, int timeout)
    {
    }

    public void OnDigest(Zxid zxid, int version, long digest)
    {
    }
}
