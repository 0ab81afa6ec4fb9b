using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Protocol;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>Reads the transactions of one feed from the server's files, in batches of a bounded size.</summary>
internal sealed class FeedReader(DataDirectory directory, PeerLoop loop, FeedQuery query, FeedRights rights)
{
    private const int BatchBytes = 128 * 1024;
    private const int BatchesAhead = 64;
    private static readonly FileDisk Disk = new() { IsReadOnly = true };

    private readonly LogCursor _cursor = CursorIn(directory);
    private readonly LogCursor _ahead = CursorIn(directory);

    /// <summary>The last transaction that was read.</summary>
    public Zxid Last => _cursor.Last;

    private bool NeedsAcls => rights.AreLimited && query.Detail != FeedDetail.Counts;

    /// <summary>Moves to the start of the feed. The ACLs of that time come from the snapshot before it.</summary>
    /// <exception cref="ApiException">The files do not cover the start, or this history does not have it.</exception>
    public async Task SeekAsync(Zxid committed, CancellationToken stop)
    {
        if (query is { After: null, IsFromOldest: false } && !NeedsAcls)
        {
            _cursor.Last = committed;
            return;
        }

        var start = await ChangeReader.ReadFilesAsync(() => ReadSnapshot(query.After ?? committed), stop);
        while (Last < start)
        {
            if (await TryReadAsync(_cursor, start, Skip, stop))
                continue;

            // The start of an epoch stands for the last transaction before it.
            var next = await loop.AskAsync(peer => peer.Introspection.TransactionAfter(Last));
            if (next == start.Next)
                return;
            throw next > start ? Unknown(start) : TooOld(start);
        }
    }

    /// <summary>Returns a line for each of the next transactions that concern the subtree.</summary>
    /// <exception cref="ApiException">The files lack the next transaction.</exception>
    public async Task<List<FeedLine>> ReadAsync(Zxid committed, CancellationToken stop)
    {
        var lines = new List<FeedLine>();
        if (Last >= committed || (NeedsAcls && !await LookAheadAsync(committed, stop)))
            return lines;
        return await TryReadAsync(_cursor, committed, txn => Add(txn, lines), stop) ? lines : throw TooOld(Last);
    }

    private static LogCursor CursorIn(DataDirectory directory) =>
        new(Disk, directory.Snapshots, directory.Logs, BackupSource.MaxTxn) { Last = default };

    private static ApiException TooOld(Zxid zxid) => new(
        StatusCodes.Status410Gone, "too-old",
        $"This server's files do not have all changes after {zxid}. Another server's may; else read the znodes again.");

    private static ApiException Unknown(Zxid zxid) => new(
        StatusCodes.Status409Conflict, "unknown-zxid", $"The history of this ensemble has no transaction {zxid}.");

    // Returns the start of the feed. A snapshot of Apache's server has a state only together with the log to its end.
    private Zxid ReadSnapshot(Zxid latest)
    {
        var usable = directory.Usable.NewestFirst(name => name <= latest).Where(each => each.End <= latest);
        var snapshot = (query.IsFromOldest ? usable.LastOrDefault() : usable.FirstOrDefault()) ?? throw TooOld(latest);
        _cursor.Last = snapshot.Zxid;
        if (NeedsAcls)
        {
            using var reader = new SnapshotReader(Disk, snapshot.Path, BackupSource.MaxTxn);
            reader.ReadAll(rights);
        }

        return query.IsFromOldest ? snapshot.End : latest;
    }

    // False if the log is too long for one call: the reader needs its marks meanwhile.
    private async Task<bool> LookAheadAsync(Zxid committed, CancellationToken stop)
    {
        if (_ahead.Last < Last)
            _ahead.Last = Last;
        for (var batch = 0; batch < BatchesAhead && _ahead.Last < committed; batch++)
        {
            if (!await TryReadAsync(_ahead, committed, rights.LookAhead, stop))
                throw TooOld(_ahead.Last);
        }

        return _ahead.Last >= committed;
    }

    private async Task<bool> TryReadAsync(
        LogCursor cursor, Zxid upTo, Action<ReadOnlySpan<byte>> take, CancellationToken stop)
    {
        var (next, bytes) = (await loop.AskAsync(peer => peer.Introspection.TransactionAfter(cursor.Last)), 0);
        return await ChangeReader.ReadFilesAsync(() => cursor.TryRead(next, upTo, Take), stop);

        bool Take(Zxid zxid, ReadOnlySpan<byte> txn)
        {
            take(txn);
            return (bytes += txn.Length) < BatchBytes;
        }
    }

    private void Skip(ReadOnlySpan<byte> txn)
    {
        if (NeedsAcls)
            Apply(Decode(txn));
    }

    private void Add(ReadOnlySpan<byte> bytes, List<FeedLine> lines)
    {
        var txn = Decode(bytes);
        if (txn.Operation is { Type: OpCode.CloseSession, Ephemerals: null })
        {
            throw new ApiException(
                StatusCodes.Status410Gone, "incomplete",
                $"The log does not name the ephemerals that {Last} deleted. Set closeSessionTxn.enabled=true.");
        }

        if (Apply(txn) is not [_, ..] changes)
            return;
        lines.Add(new FeedLine(FeedLine.Transaction, $"{Last}")
        {
            At = txn.Header.Time,
            Session = $"0x{txn.Header.ClientId:x}",
            Changes = [.. changes.OfType<FeedChange>()],
            Withheld = changes.Count(change => change is null),
        });
    }

    private DecodedTxn Decode(ReadOnlySpan<byte> txn) =>
        DecodedTxn.Read(txn, path => query.Detail != FeedDetail.Counts && LoggedChange.IsWithin(path, query.Below));

    // A change that is withheld is null.
    private List<FeedChange?> Apply(DecodedTxn txn) =>
    [
        .. from change in LoggedChange.In(txn)
           where change.Path is not null && change.IsBelow(query.Below)
           select query.Detail == FeedDetail.Counts ? null : rights.Apply(Describe(change), change.Acl, Last.Value),
    ];

    private FeedChange Describe(LoggedChange change) => new(change.Kind, change.Path!)
    {
        Version = change.Kind == "delete" ? null : change.Version,
        Ephemeral = change.Owner != 0 && change.Owner == change.Header.ClientId,
        Data = query.Detail == FeedDetail.Data ? change.Data : null,
    };
}
