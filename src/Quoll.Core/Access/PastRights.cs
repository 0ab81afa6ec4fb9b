namespace Quoll.Core.Access;

/// <summary>A position in the history: just after one part of a transaction.</summary>
internal readonly record struct LogPosition(long Zxid, int Part)
{
    /// <summary>The position just before this part was applied.</summary>
    public LogPosition Previous => this with { Part = Part - 1 };

    public bool IsAfter(LogPosition other) => Zxid == other.Zxid ? Part > other.Part : Zxid > other.Zxid;
}

/// <summary>
/// The rule for every view of the past: a caller sees a name or data only if it could read it then and ever since.
/// A path is closed while it has a znode that the caller may not read, even if that replaces an earlier znode.
/// </summary>
/// <param name="below">A path that the caller has named, and so knows; empty for the root.</param>
internal sealed class PastRights(string below)
{
    private const int BytesOfEntry = 48;

    private readonly HashSet<string> _closed = [];
    private readonly Dictionary<string, LogPosition> _lastClosed = [];

    /// <summary>The estimated memory for closed paths. Zero means that everything is shown.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if the caller could list its way to the path, from the root or from the path it named.</summary>
    public bool ShowsName(string path, LogPosition at)
    {
        if (Bytes == 0)
            return true;
        return path == below
            ? IsOpenSince(path, at) || AreAncestorsOpen(path, 0, at)
            : AreAncestorsOpen(path, below.Length, at);
    }

    public bool ShowsData(string path, LogPosition at) => ShowsName(path, at) && IsOpenSince(path, at);

    /// <summary>Records that a path is closed until <see cref="Reopen"/> is called.</summary>
    public void Close(string path) => Bytes += _closed.Add(path) ? SizeOf(path) : 0;

    /// <summary>Records that a path is readable or has no znode after a position.</summary>
    public void Reopen(string path, LogPosition after)
    {
        if (!_closed.Remove(path))
            return;
        Bytes -= SizeOf(path);
        HideUpTo(path, after);
    }

    /// <summary>Records that a path was closed at a position, or that its ACL at that position is unknown.</summary>
    public void HideUpTo(string path, LogPosition at)
    {
        if (_lastClosed.TryAdd(path, at))
            Bytes += SizeOf(path);
        else if (at.IsAfter(_lastClosed[path]))
            _lastClosed[path] = at;
    }

    /// <summary>Frees memory for a reader that will ask only about later positions.</summary>
    public void Forget(string path, LogPosition upTo)
    {
        if (_lastClosed.TryGetValue(path, out var last) && !last.IsAfter(upTo) && _lastClosed.Remove(path))
            Bytes -= SizeOf(path);
    }

    private static int SizeOf(string path) => BytesOfEntry + (2 * path.Length);

    private bool AreAncestorsOpen(string path, int firstSlash, LogPosition at)
    {
        for (var slash = firstSlash; slash >= 0 && path != "/"; slash = path.IndexOf('/', slash + 1))
        {
            if (!IsOpenSince(slash == 0 ? "/" : path[..slash], at))
                return false;
        }

        return true;
    }

    private bool IsOpenSince(string path, LogPosition at) =>
        !_closed.Contains(path) && (!_lastClosed.TryGetValue(path, out var last) || at.IsAfter(last));
}
