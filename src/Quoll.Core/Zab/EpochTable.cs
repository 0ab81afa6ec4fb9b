using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>The time and the session of an epoch's first transaction. The default value is an unknown fingerprint.</summary>
internal readonly record struct Fingerprint(long Time, long Session)
{
    public bool IsKnown => this != default;

    public bool Contradicts(Fingerprint other) => IsKnown && other.IsKnown && this != other;
}

/// <summary>An epoch with transactions: the last of them, and the fingerprint of the first.</summary>
internal readonly record struct EpochRow(Zxid Last, Fingerprint First)
{
    public int Epoch => Last.Epoch;
}

/// <summary>Whether one history has the transactions of another.</summary>
internal enum Containment
{
    Has,
    Lacks,

    /// <summary>The tables do not reach back far enough, or a fingerprint is unknown.</summary>
    Unknown,
}

/// <summary>
/// Identifies a history, with one row for each epoch that has transactions. Servers that ran apart reuse zxids, but
/// not fingerprints: two histories with the same fingerprint and counter are equal up to there.
/// </summary>
internal sealed class EpochTable
{
    private const int MaxRows = 1_000;

    private readonly List<EpochRow> _rows = [];

    /// <summary>From this epoch on, an epoch without a row has no transactions.</summary>
    public int FirstEpoch { get; private set; }

    /// <summary>The end of the history: its last transaction, or the start of an epoch.</summary>
    public Zxid Last { get; private set; }

    public IReadOnlyList<EpochRow> Rows => _rows;

    /// <summary>The table of a history of which only a snapshot is known.</summary>
    public static EpochTable OfSnapshot(Zxid snapshot)
    {
        var table = new EpochTable { FirstEpoch = snapshot.Epoch };
        table.EndAt(snapshot);
        return table;
    }

    /// <summary>Null if the rows are out of order, or cannot belong to such a history.</summary>
    public static EpochTable? Of(int firstEpoch, Zxid last, IReadOnlyList<EpochRow> rows)
    {
        var table = new EpochTable { FirstEpoch = firstEpoch, Last = last };
        var previous = firstEpoch - 1L;
        foreach (var row in rows)
        {
            if (row.Epoch <= previous || row.Last > last)
                return null;
            table.Add(row);
            previous = row.Epoch;
        }

        return table;
    }

    /// <summary>Adds a transaction that follows the last one.</summary>
    public void OnLogged(ReadOnlySpan<byte> txn)
    {
        var reader = new JuteReader(txn);
        var header = TxnHeader.Read(ref reader);
        var zxid = new Zxid(header.Zxid);
        if (zxid > Last)
            Extend(new EpochRow(zxid, zxid.Counter == 1 ? new Fingerprint(header.Time, header.ClientId) : default));
    }

    /// <summary>Truncates the history at a zxid, or extends it to there with transactions that are not known.</summary>
    public void EndAt(Zxid last)
    {
        _rows.RemoveAll(row => row.Epoch > last.Epoch || (row.Epoch == last.Epoch && last.IsEpochStart));
        FirstEpoch = Math.Min(FirstEpoch, last.Epoch);
        Last = last;
        if (!last.IsEpochStart)
            Extend(new EpochRow(last, default));
    }

    /// <summary>Appends the rows of a table that begins where this one ends.</summary>
    public void Append(EpochTable later)
    {
        foreach (var row in later._rows.Where(row => row.Last > Last))
            Extend(row);
        Last = later.Last;
    }

    /// <summary>False if this history cannot have the zxid, whatever its fingerprints are.</summary>
    public bool MayHave(Zxid zxid) =>
        zxid <= Last && (zxid.IsEpochStart || zxid.Epoch < FirstEpoch || RowOf(zxid.Epoch)?.Last >= zxid);

    /// <summary>The last transaction of a zxid's epoch that is not beyond it; 0 if that epoch has no row.</summary>
    public Zxid LastInEpochUpTo(Zxid zxid) => new(Math.Min(RowOf(zxid.Epoch)?.Last.Value ?? 0, zxid.Value));

    /// <summary>The transaction that follows one; null if there is none, or if its epoch is too old.</summary>
    public Zxid? After(Zxid zxid)
    {
        var index = _rows.FindLastIndex(row => row.Last <= zxid) + 1;
        if (zxid.Epoch < FirstEpoch || index == _rows.Count)
            return null;
        return _rows[index].Epoch == zxid.Epoch ? zxid.Next : Zxid.OfEpoch(_rows[index].Epoch).Next;
    }

    /// <summary>True if both histories have an epoch, each with its own transactions.</summary>
    public bool Contradicts(EpochTable other) =>
        _rows.Exists(row => other.RowOf(row.Epoch) is { } theirs && row.First.Contradicts(theirs.First));

    /// <summary>Whether this history has all transactions of another one, up to a zxid.</summary>
    public Containment Contains(EpochTable other, Zxid upTo)
    {
        if (upTo == default)
            return Containment.Has;
        var result = Containment.Unknown;
        foreach (var row in other.RowsUpTo(upTo).Where(row => row.Epoch >= FirstEpoch))
        {
            if (RowOf(row.Epoch) is not { } own || own.Last < row.Last || own.First.Contradicts(row.First))
                return Containment.Lacks;
            result = own.First.IsKnown && row.First.IsKnown ? Containment.Has : Containment.Unknown;
        }

        return result;
    }

    /// <summary>The first epoch of which another history has more, up to a zxid; null if none is known.</summary>
    public int? FirstEpochLacking(EpochTable other, Zxid upTo) => other.RowsUpTo(upTo)
        .Where(row => row.Epoch >= FirstEpoch && (RowOf(row.Epoch)?.Last ?? default) < row.Last)
        .Select(row => (int?)row.Epoch).FirstOrDefault();

    private List<EpochRow> RowsUpTo(Zxid last)
    {
        var rows = _rows.FindAll(row => row.Epoch < last.Epoch);
        if (!last.IsEpochStart)
            rows.Add(new EpochRow(last, RowOf(last.Epoch)?.First ?? default));
        return rows;
    }

    private EpochRow? RowOf(int epoch) => _rows.FindLastIndex(row => row.Epoch == epoch) is >= 0 and var index ? _rows[index] : null;

    private void Extend(EpochRow row)
    {
        Last = row.Last;
        if (_rows.Count > 0 && _rows[^1].Epoch == row.Epoch)
            _rows[^1] = _rows[^1] with { Last = row.Last };
        else
            Add(row);
    }

    private void Add(EpochRow row)
    {
        Invariant.Holds(_rows.Count == 0 || _rows[^1].Epoch < row.Epoch);
        _rows.Add(row);
        if (_rows.Count <= MaxRows)
            return;
        FirstEpoch = _rows[0].Epoch + 1;
        _rows.RemoveAt(0);
    }
}
