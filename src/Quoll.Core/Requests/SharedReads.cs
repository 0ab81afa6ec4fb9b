using Quoll.Core.Clients;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>
/// Answers clients' reads on one of several threads, while no thread changes the tree. It keeps the watches that clients set and the
/// sessions' signs of life, and the peer's next step begins by adding them. So the peer remains a sequence of steps.
/// </summary>
/// <param name="ofPeer">The lane of the peer's own steps.</param>
internal sealed class SharedReads(ClientLane ofPeer)
{
    private const int MaxKept = 4096;
    private const int MaxPathBytes = 256 * 1024;
    private readonly List<(WatchTable Table, byte[] Path, Client Client)> _watches = [];
    private readonly List<Session> _active = [];
    private readonly NamespaceBytes _counted = new();
    private WatchManager? _watched;   // those of the server's present role
    private Reads? _reads;
    private int _pathBytes;

    /// <summary>The answers. The host takes them after each visit.</summary>
    public ClientLane Lane { get; } = new() { Budget = ofPeer.Budget, SharesBytes = ofPeer.SharesBytes };

    /// <summary>True for a request that may be answered here.</summary>
    public static bool MayAnswer(OpCode op) => op
        is OpCode.GetData or OpCode.Exists or OpCode.GetChildren or OpCode.GetChildren2 or OpCode.GetAcl or OpCode.Ping;

    /// <summary>True if there is room for what another read may leave behind.</summary>
    public bool HasCapacity =>
        !Lane.IsFull && Math.Max(_watches.Count, _active.Count) < MaxKept && _pathBytes < MaxPathBytes;

    /// <summary>False if the answer is a long list that is not kept: only the peer's own steps keep lists.</summary>
    public bool TryAnswer(in ClientRequest read, Database database, WatchManager watches, Instant now)
    {
        var session = read.Client.Session!;
        if (_watched != watches)
        {
            _watched = watches;
            _reads = new Reads(database, watches.Access, watches, Lane) { Watch = Keep, Counted = _counted };
        }

        if (_reads!.Sizes.LongListOf(read) is > 0 and var node && database.Tree.Lists.Find(node) is null)
            return false;
        if (_active.Count == 0 || _active[^1] != session)
            _active.Add(session);
        _reads.Answer(read);
        read.Client.Stats.OnResponse(Operations.NameOf(read.Op), read.Xid, database.LastProcessed.Value, now, latency: 0);
        return true;
    }

    /// <summary>Hands over what the reads have left behind.</summary>
    public void Settle(ServedSessions sessions, RequestStats stats)
    {
        foreach (var (table, path, client) in _watches)
            table.Add(path, client, WatchModes.Standard);
        foreach (var session in _active)
        {
            if (!session.Closing)
                sessions.Touch(session);
        }

        stats.Take(Lane.Stats, _counted);
        _watches.Clear();
        _active.Clear();
        _pathBytes = 0;
    }

    /// <summary>The watches are replaced, and perhaps the database: memory must not hold the old ones.</summary>
    public void Forget()
    {
        (_watched, _reads) = (null, null);
        _counted.Reset();
    }

    private void Keep(WatchTable table, ReadOnlySpan<byte> path, Client client)
    {
        _watches.Add((table, path.ToArray(), client));
        _pathBytes += path.Length;
    }
}
