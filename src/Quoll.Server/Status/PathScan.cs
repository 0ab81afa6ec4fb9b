using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Server.Loop;

namespace Quoll.Server.Status;

/// <summary>
/// Copies the watched paths or the ephemerals of all sessions in slices, between which the server handles requests and
/// pings. The result has each path that exists all the time. Paths that come or go meanwhile may be missing.
/// </summary>
/// <param name="tableOf">Selects <see cref="Watches"/> or <see cref="Ephemerals"/>.</param>
/// <param name="identities">The caller, who sees only what <see cref="NameGuard"/> allows; null to show all.</param>
internal sealed class PathScan(Func<Introspection, ISessionPaths?> tableOf, ProvedIdentity[]? identities = null)
{
    private const int RowsInSlice = 4096;
    private const int BytesInSlice = 256 * 1024;

    private readonly Dictionary<long, List<byte[]>> _paths = [];
    private ISessionPaths? _table;
    private int _row;
    private int _longest;

    /// <summary>Counts the copies of the paths; null for no limit.</summary>
    public MemoryReservation? Memory { get; init; }

    /// <summary>True if the scan has ended because the answer would not fit.</summary>
    public bool LacksMemory { get; private set; }

    /// <summary>The number of paths that the caller may not see.</summary>
    public int Withheld { get; private set; }

    /// <summary>False until the last slice, and if the server has stopped serving before it.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The result. A path that was removed and added again may have been found in two rows.</summary>
    public IEnumerable<(long Session, List<byte[]> Paths)> BySession => _paths
        .OrderBy(session => session.Key)
        .Select(session => (session.Key, session.Value.Distinct(new BytesComparer((ulong)session.Key)).ToList()));

    public int Count => _paths.Values.Sum(paths => paths.Count);

    public static ISessionPaths? Watches(Introspection about) => about.WatchedPaths;

    public static ISessionPaths Ephemerals(Introspection about) => about.Tree.Owned;

    public async Task<PathScan> RunAsync(PeerLoop loop)
    {
        while (await loop.AskAsync(peer => Continue(peer.Introspection)))
            await Task.Yield();
        return this;
    }

    /// <summary>On the peer's turn: copies a slice. Returns true if another must follow.</summary>
    public bool Continue(Introspection about)
    {
        if (!about.Serves || tableOf(about) is not { } table)
            return false;
        if (_table is null)
            (_table, _row) = (table, table.End - 1);
        if (_table != table)
            return false;
        var guard = identities is null ? null : new NameGuard(about, identities);
        var (end, bytes, count, longest) = (Math.Max(_row - RowsInSlice, 0), 0, 0, 0);
        for (; _row > end && bytes < BytesInSlice; _row--)
        {
            if (table.At(_row) is not var (session, path))
                continue;
            bytes += path.Length;
            count++;
            longest = Math.Max(longest, path.Length);
            if (guard?.Shows(path) == false)
                Withheld++;
            else if (_paths.TryGetValue(session, out var paths))
                paths.Add(path);
            else
                _paths[session] = [path];
        }

        var forSending = (long)Math.Max(longest - _longest, 0) * AnswerMemory.Copies;
        _longest = Math.Max(longest, _longest);
        LacksMemory = Memory?.TryAdd(bytes + (count * AnswerMemory.OfPath) + forSending) == false;
        if (LacksMemory)
            return false;
        IsComplete = _row <= 0;
        return !IsComplete;
    }
}
