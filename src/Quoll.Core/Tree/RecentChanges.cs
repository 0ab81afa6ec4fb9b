using System.Runtime.InteropServices;
using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>Receives a change with the znode's ACL of that moment; false ends the reading.</summary>
internal delegate bool ChangeTaker(Zxid zxid, EventType type, ReadOnlySpan<byte> path, AclList acl);

/// <summary>The events of the newest transactions, without a gap, for clients that resume their watches.</summary>
/// <param name="limit">The bytes of memory for them.</param>
internal sealed class RecentChanges(long limit)
{
    private const int Pages = 32;
    private const int RowSize = 24;

    private readonly Queue<Page> _full = new();

    /// <summary>The last transactions of earlier epochs.</summary>
    private readonly Queue<Zxid> _epochEnds = new();

    private Page _newest = new();
    private long _fullSize;

    /// <summary>All events after the first of these transactions are here, up to the second.</summary>
    private Zxid _start, _last;

    /// <summary>The tree is at this transaction. If a snapshot has brought it there, the events are unknown.</summary>
    public void ContinueAt(Zxid last)
    {
        if (last == _last)
            return;
        _start = _last = last;
        _epochEnds.Clear();
    }

    /// <summary>Adds the next transaction.</summary>
    public void Add(Zxid zxid, ZnodeChanges changes)
    {
        if (zxid.Epoch != _last.Epoch)
            _epochEnds.Enqueue(_last);
        _last = zxid;
        foreach (var (type, place, acl) in changes.All)
            PageWithRoom().Add(zxid, type, changes.PathAt(place), acl);
    }

    /// <summary>The last transaction has created a session.</summary>
    public void AddSession(long session) => PageWithRoom().AddSession(_last, session);

    /// <summary>
    /// Reads the events after a transaction, and also its own unless it is whole. False if any may be missing, if this
    /// history lacks the transaction, or if the session is newer and so has no right to them.
    /// </summary>
    public bool TryRead(Zxid from, bool isWhole, long session, ChangeTaker take)
    {
        var first = isWhole ? from.Next : from;
        if (first <= _start || !_epochEnds.Append(_last).Any(end => end.Epoch == from.Epoch && end >= from))
            return false;
        return _full.Append(_newest).All(page => page.Last < first || page.TryRead(first, session, take));
    }

    private Page PageWithRoom()
    {
        if (_newest.Size <= limit / Pages)
            return _newest;
        _full.Enqueue(_newest);
        _fullSize += _newest.Size;
        Page? free = null;
        while (_fullSize > limit)
            free = DropOldest();

        // A page that a long path has enlarged would keep its memory.
        return _newest = free is not null && free.Size <= 2 * limit / Pages ? free.Cleared() : new Page();
    }

    private Page DropOldest()
    {
        var page = _full.Dequeue();
        _fullSize -= page.Size;
        if (page.Last > _start)
            _start = page.Last;
        while (_epochEnds.TryPeek(out var end) && end < _start)
            _epochEnds.Dequeue();
        return page;
    }

    private sealed class Page
    {
        private readonly List<(Zxid Zxid, AclList Acl, EventType Type, int Length)> _rows = [];
        private readonly List<(Zxid Zxid, long Id)> _sessions = [];
        private readonly List<byte> _paths = [];

        /// <summary>These stay in memory even if no znode has them any more.</summary>
        private readonly HashSet<AclList> _acls = [];

        public long Size { get; private set; }

        public Zxid Last { get; private set; }

        public void Add(Zxid zxid, EventType type, ReadOnlySpan<byte> path, AclList acl)
        {
            if ((_rows.Count == 0 || _rows[^1].Acl != acl) && _acls.Add(acl))
                Size += acl.Size;
            _rows.Add((zxid, acl, type, path.Length));
            _paths.AddRange(path);
            (Size, Last) = (Size + RowSize + path.Length, zxid);
        }

        public void AddSession(Zxid zxid, long session)
        {
            _sessions.Add((zxid, session));
            (Size, Last) = (Size + RowSize, zxid);
        }

        public bool TryRead(Zxid first, long session, ChangeTaker take)
        {
            ReadOnlySpan<byte> paths = CollectionsMarshal.AsSpan(_paths);
            foreach (var (zxid, acl, type, length) in _rows)
            {
                if (zxid >= first && !take(zxid, type, length == 0 ? "/"u8 : paths[..length], acl))
                    return false;
                paths = paths[length..];
            }

            return !_sessions.Exists(created => created.Id == session && created.Zxid >= first);
        }

        public Page Cleared()
        {
            _rows.Clear();
            _sessions.Clear();
            _paths.Clear();
            _acls.Clear();
            Size = 0;
            return this;
        }
    }
}
