using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>
/// The newest changes of ACLs. They fire no watch, but can reveal or hide znodes. So a client that reconnects after
/// such a change must read its watched znodes again, even if it was connected at the time.
/// </summary>
internal sealed class AclChanges
{
    /// <summary>The bytes of memory for the changes. Each client that resumes its watches scans them.</summary>
    private const int Limit = 128 * 1024;
    private const int RowSize = 40;

    private readonly Queue<(Zxid Zxid, byte[] Path)> _changes = new();
    private int _size;
    private Zxid? _lastDropped;

    /// <summary>A snapshot does not record when an ACL changed, so its changes count as made at this zxid.</summary>
    public Zxid SnapshotZxid { get; set; }

    public void AddFromSnapshot(ReadOnlySpan<byte> path) => Add(default, path);

    public void Add(Zxid zxid, ReadOnlySpan<byte> path)
    {
        var copy = (path.IsEmpty ? "/"u8 : path).ToArray();
        _changes.Enqueue((zxid, copy));
        _size += RowSize + copy.Length;
        while (_size > Limit)
        {
            (_lastDropped, var dropped) = _changes.Dequeue();
            _size -= RowSize + dropped.Length;
        }
    }

    /// <summary>True if the ACL of a watched znode has changed after a transaction, or if that is unknown.</summary>
    public bool MayHaveChanged(Zxid after, Func<byte[], bool> isWatched)
    {
        if (_lastDropped is { } dropped && IsNews(dropped))
            return true;
        return _changes.Any(change => IsNews(change.Zxid) && isWatched(change.Path));

        bool IsNews(Zxid zxid) => zxid > after || SnapshotZxid > after;
    }
}
