using System.Buffers;
using System.Runtime.InteropServices;
using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>A znode was created or deleted, or its data or its children have changed.</summary>
/// <param name="Type">What has happened.</param>
/// <param name="Path">The place of its path, for <see cref="ZnodeChanges.PathAt"/>.</param>
/// <param name="Acl">The znode's ACL at that moment.</param>
internal readonly record struct ZnodeChange(EventType Type, Range Path, AclList Acl);

/// <summary>
/// What one transaction has changed in the tree, in order. The paths are copies, because a deleted znode has none.
/// </summary>
internal sealed class ZnodeChanges
{
    /// <summary>The memory for a transaction with more changes is not kept for the next one.</summary>
    private const int MaxKept = 4096;

    private List<ZnodeChange> _changes = [];
    private List<(Range Path, ErrorCode Error)> _ended = [];
    private ArrayBufferWriter<byte> _paths = new();
    private int _last;   // where the newest path begins

    public ReadOnlySpan<ZnodeChange> All => CollectionsMarshal.AsSpan(_changes);

    /// <summary>The ephemeral znodes of a session that has ended, each with the result of its deletion.</summary>
    public ReadOnlySpan<(Range Path, ErrorCode Error)> EndedEphemerals => CollectionsMarshal.AsSpan(_ended);

    public ReadOnlySpan<byte> PathAt(Range place) => _paths.WrittenSpan[place];

    public void Add(EventType type, ReadOnlySpan<byte> path, AclList acl) => _changes.Add(new(type, Copy(path), acl));

    public void AddEndedEphemeral(ReadOnlySpan<byte> path, ErrorCode error) => _ended.Add((Copy(path), error));

    public void Clear()
    {
        if (_changes.Count + _ended.Count > MaxKept)
            (_changes, _ended, _paths) = ([], [], new());
        _changes.Clear();
        _ended.Clear();
        _paths.ResetWrittenCount();
        _last = 0;
    }

    // A change of a znode is followed by that of its parent, whose path is the beginning of the same bytes.
    private Range Copy(ReadOnlySpan<byte> path)
    {
        if (!_paths.WrittenSpan[_last..].StartsWith(path))
        {
            _last = _paths.WrittenCount;
            _paths.Write(path);
        }

        return _last..(_last + path.Length);
    }
}
