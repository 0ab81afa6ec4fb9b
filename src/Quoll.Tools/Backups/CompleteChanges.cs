using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tools.Transactions;

namespace Quoll.Tools.Backups;

/// <summary>
/// Returns the changes of a server's transactions, including deletes that its log omits. The transaction that closes a
/// session lists only the ephemeral znodes that fit into it, or none. The others are found in the earlier files, which
/// are read only when such a transaction occurs.
/// </summary>
/// <remarks>
/// The leader must not log the surplus as separate deletes. If it failed between them and the close, the session would
/// stay alive without some of its locks.
/// </remarks>
/// <param name="source">The server's files.</param>
/// <param name="below">Omitted deletes are found only in this subtree; empty for the root.</param>
/// <param name="stop">The caller has left.</param>
internal sealed class CompleteChanges(BackupSource source, string below, CancellationToken stop)
{
    /// <summary>Any further path fits into a shorter transaction: this is the smallest <c>extrasize</c>.</summary>
    private const int ShortClose = 1024;

    /// <summary>Replaces that length while each check has to read a snapshot.</summary>
    private const int ShortCloseIfCrowded = 64 * 1024;

    private const int MaxBytes = 8 << 20;

    /// <summary>Beyond this number of transactions, it is faster to start again from a snapshot.</summary>
    private const int MaxCatchUp = 1_000_000;

    private readonly Dictionary<Zxid, Zxid> _gapsBySnapshot = [];
    private (EphemeralOwners Owners, LogCursor Cursor)? _table;
    private long _closingSession;

    /// <summary>The subtree has too many ephemeral znodes to keep the table from one close to the next.</summary>
    private bool _isCrowded;

    /// <summary>If the files cannot tell, the first change has <see cref="LoggedChange.IsIncomplete"/>.</summary>
    public List<LoggedChange> In(DecodedTxn txn)
    {
        var hasList = txn.Operation.Ephemerals is not null;
        var isWhole = hasList && txn.Length < (_isCrowded ? ShortCloseIfCrowded : ShortClose);
        if (txn.Operation.Type != OpCode.CloseSession || isWhole)
            return LoggedChange.In(txn);
        _closingSession = txn.Header.ClientId;
        if ((hasList || !_isCrowded) && Find(new Zxid(txn.Header.Zxid)) is { } found)
            return found;
        var listed = LoggedChange.In(txn);
        listed[0] = listed[0] with { IsIncomplete = true, Detail = "deletes of its ephemeral znodes may be missing" };
        return listed;
    }

    /// <summary>The same, without data and ACLs.</summary>
    public List<LoggedChange> In(ReadOnlySpan<byte> txn) => In(DecodedTxn.Read(txn, _ => false));

    private List<LoggedChange>? Find(Zxid close)
    {
        if (close.Value - _table?.Cursor.Last.Value is > 0 and < MaxCatchUp && ReadUpTo(close) is { } next)
            return next;

        // The older one first: without digests, a snapshot of Apache's server does not say how far it reaches.
        var snapshots = source.Usable.NewestFirst(name => name < close).Where(each => each.End < close).Take(2);
        foreach (var snapshot in snapshots.Reverse())
        {
            if (_gapsBySnapshot.TryGetValue(snapshot.Zxid, out var gap) && gap <= close)
                continue;
            if (ReadUpTo(close, snapshot) is { } found)
                return found;
            _gapsBySnapshot[snapshot.Zxid] = close;
        }

        return null;
    }

    private List<LoggedChange>? ReadUpTo(Zxid close, UsableSnapshot? start = null)
    {
        List<LoggedChange>? found = null;
        try
        {
            if (start is not null)
                Load(start);
            var (owners, cursor) = _table!.Value;
            cursor.Read(close, source.Follows, (zxid, txn) =>
            {
                stop.ThrowIfCancellationRequested();
                var changes = owners.Apply(DecodedTxn.Read(txn, _ => false));
                found = zxid == close ? changes : null;
                return true;
            });
        }
        catch (FileNotFoundException)
        {
            // The file was just purged. The caller tries a newer snapshot, or reports the gap.
        }

        if (found is null || _isCrowded)
            _table = null;
        return found;
    }

    private void Load(UsableSnapshot snapshot)
    {
        var owners = new EphemeralOwners(IsWanted);
        (_table, _isCrowded) = ((owners, source.CursorAfter(snapshot.Zxid)), false);
        owners.ReadSnapshot(snapshot.Path, stop);
    }

    private bool IsWanted(string path, long session)
    {
        if (!LoggedChange.IsWithin(path, below))
            return false;
        if (session == _closingSession)
            return true;
        _isCrowded |= _table?.Owners.Bytes > MaxBytes;
        return !_isCrowded;
    }
}
