using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Core.Tree;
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
    private const int ChecksInTurn = 200;
    private static readonly FileDisk Disk = new() { IsReadOnly = true };

    private readonly LogCursor _cursor =
        new(Disk, directory.Snapshots, directory.Logs, BackupSource.MaxTxn) { Last = default };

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
            if (await TryReadAsync(start, Skip, stop))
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
        if (Last < committed && !await TryReadAsync(committed, txn => Add(txn, lines), stop))
            throw TooOld(Last);
        if (lines is [] || !NeedsAcls)
            return lines;
        var isOpen = await loop.AskAsync(peer => rights.IsAllOpen(peer.Introspection.Tree));
        return isOpen ? lines : await LimitToPresentAsync(lines);
    }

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

    private async Task<bool> TryReadAsync(Zxid upTo, Action<ReadOnlySpan<byte>> take, CancellationToken stop)
    {
        var (next, bytes) = (await loop.AskAsync(peer => peer.Introspection.TransactionAfter(Last)), 0);
        return await ChangeReader.ReadFilesAsync(() => _cursor.TryRead(next, upTo, Take), stop);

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
        var (time, session) = (txn.Header.Time, $"0x{txn.Header.ClientId:x}");
        lines.Add(With(new FeedLine(FeedLine.Transaction, $"{Last}") { At = time, Session = session }, changes));
    }

    private DecodedTxn Decode(ReadOnlySpan<byte> txn) =>
        DecodedTxn.Read(txn, path => query.Detail != FeedDetail.Counts && LoggedChange.IsWithin(path, query.Below));

    // A change that is withheld is null.
    private List<FeedChange?> Apply(DecodedTxn txn) =>
    [
        .. from change in LoggedChange.In(txn)
           where change.Path is not null && change.IsBelow(query.Below)
           select query.Detail == FeedDetail.Counts ? null : rights.Apply(Describe(change), change.Acl),
    ];

    private FeedChange Describe(LoggedChange change) => new(change.Kind, change.Path!)
    {
        Version = change.Kind == "delete" ? null : change.Version,
        Ephemeral = change.Owner != 0 && change.Owner == change.Header.ClientId,
        Data = query.Detail == FeedDetail.Data ? change.Data : null,
    };

    private async Task<List<FeedLine>> LimitToPresentAsync(List<FeedLine> lines)
    {
        var limited = new Queue<FeedChange?>();
        foreach (var some in lines.SelectMany(line => line.Changes!).Chunk(ChecksInTurn))
            await loop.PostAsync(peer => Limit(some, peer.Introspection.Tree));
        return lines.ConvertAll(line => With(line, [.. line.Changes!.Select(_ => limited.Dequeue())]));

        void Limit(FeedChange[] some, DataTree tree) =>
            Array.ForEach(some, change => limited.Enqueue(rights.LimitToPresent(change, tree)));
    }

    private static FeedLine With(FeedLine line, List<FeedChange?> changes) => line with
    {
        Changes = [.. changes.OfType<FeedChange>()],
        Withheld = line.Withheld + changes.Count(change => change is null),
    };
}
