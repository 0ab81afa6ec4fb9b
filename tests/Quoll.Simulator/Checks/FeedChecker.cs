using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Simulator.Checks;

/// <summary>
/// Reads the servers' logs as a feed of changes does, and moves between the servers. It must get exactly the committed
/// transactions, in order. A server may refuse only a position that its files do not cover.
/// </summary>
/// <param name="simulation">The ensemble.</param>
/// <param name="maxPause">The longest time between two reads, in microseconds.</param>
/// <param name="random">Not that of the simulation, whose runs are the same with and without readers.</param>
internal sealed class FeedChecker(Simulation simulation, int maxPause, Random random)
{
    private (SimServer Server, int Life, LogCursor Cursor)? _feed;

    /// <summary>Null after a refusal: the reader then begins at the oldest snapshot, the edge of the files.</summary>
    private Zxid? _last;

    public void Look()
    {
        simulation.After(random.Next(maxPause), Look);
        if (_feed?.Server.Life != _feed?.Life || random.Next(8) == 0)
            _feed = null;
        var server = _feed?.Server ?? simulation.Servers[random.Next(simulation.Servers.Count)];
        if (server.Mirror.WasDamaged)
            return;
        if (server.Peer?.Introspection is not { LastCommitted: { } committed } about)
            return;
        if ((_feed ??= Open(server)) is not { Cursor: var cursor })
            return;
        var (next, left) = (about.TransactionAfter(cursor.Last), random.Next(400));
        if (cursor.TryRead(next, committed, (zxid, txn) => Take(zxid, txn) && left-- > 0))
            return;
        if (!simulation.Traits.LosesLog && Covers(server, cursor.Last))
            simulation.Report($"the feed of server {server.Id} stops at {cursor.Last}, before {committed}");
        (_feed, _last) = (null, null);
    }

    private static Zxid? OldestSnapshotOf(SimServer server) =>
        DataFiles.Snapshots(server.Disk, SimServer.Directory) is [var oldest, ..] ? oldest.Zxid : null;

    // A crash can leave older files beside a leader's snapshot, without the transactions between them.
    private bool Covers(SimServer server, Zxid last)
    {
        var snapshots = DataFiles.Snapshots(server.Disk, SimServer.Directory);
        return snapshots is [var oldest, ..] && last >= oldest.Zxid
            && (last >= snapshots[^1].Zxid || HasLoggedNext(server, last));
    }

    private bool HasLoggedNext(SimServer server, Zxid last)
    {
        var ((disk, snapshots, logs), ledger, isNext) = (server.Files, simulation.Ledger, false);
        new HistoryFiles(disk, snapshots, logs, SimServer.MaxTxn).Read(last, new Zxid(long.MaxValue), (zxid, _) =>
        {
            isNext = ledger.IsCommitted(zxid.Value) && ledger.Entries[zxid.Value].Previous == ledger.LastOf(last.Value);
            return false;
        });
        return isNext;
    }

    private (SimServer, int, LogCursor)? Open(SimServer server)
    {
        var (disk, snapshots, logs) = server.Files;
        _last ??= OldestSnapshotOf(server);
        return _last is { } last
            ? (server, server.Life, new LogCursor(disk, snapshots, logs, SimServer.MaxTxn) { Last = last })
            : null;
    }

    private bool Take(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        var (ledger, entry) = (simulation.Ledger, simulation.Ledger.Entries[zxid.Value]);
        if (!ledger.IsCommitted(zxid.Value) || !txn.SequenceEqual(entry.Txn))
            simulation.Report($"a feed has {zxid}, which is not committed");
        else if (entry.Previous != ledger.LastOf(_last!.Value.Value))
            simulation.Report($"a feed has {zxid} after {_last}, and not after 0x{entry.Previous:x}");
        _last = zxid;
        return true;
    }
}
