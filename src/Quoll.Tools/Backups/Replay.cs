using Quoll.Core;
using Quoll.Core.Roles;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Storage;

namespace Quoll.Tools.Backups;

/// <summary>The state of a server at an earlier time.</summary>
/// <param name="State">The znodes and sessions.</param>
/// <param name="Time">The time of its last change. If no log has that change, the time at which its snapshot was written.</param>
/// <param name="DigestMismatch">Why the digests say that no server had this state; null if they agree.</param>
internal sealed record RestoredState(RecoveredState State, DateTimeOffset Time, string? DigestMismatch)
{
    /// <summary>The newest transaction that the source knows of.</summary>
    public Zxid Newest { get; init; }

    /// <summary>The server from which the data came; null if it is not known.</summary>
    public string? Server { get; init; }

    /// <inheritdoc cref="BackupSource.ElectionPorts"/>
    public IReadOnlyList<string>? ElectionPorts { get; init; }
}

/// <summary>Builds the state at a point from a snapshot and the transactions after it.</summary>
internal sealed class Replay
{
    private readonly BackupPoint _point;
    private readonly Zxid _end;
    private readonly DateTimeOffset _written;
    private (Zxid Zxid, DateTimeOffset Time)? _included;
    private (Zxid Last, Zxid Next)? _hole;

    /// <summary>Loads a snapshot.</summary>
    /// <param name="disk">The disk.</param>
    /// <param name="snapshot">The snapshot's zxid and file.</param>
    /// <param name="written">The snapshot has no change after this time.</param>
    /// <param name="point">The point.</param>
    /// <exception cref="InvalidDataException">The snapshot is damaged.</exception>
    public Replay(IDisk disk, (Zxid Zxid, string Path) snapshot, DateTimeOffset written, BackupPoint point)
    {
        using var reader = new SnapshotReader(disk, snapshot.Path, BackupSource.MaxTxn);
        State.Load(snapshot.Zxid, reader.ReadAll);
        (_point, _written) = (point, written);
        _end = reader.LastFor(snapshot.Zxid) is { } end && end > snapshot.Zxid ? end : snapshot.Zxid;
    }

    public RecoveredState State { get; } = new(new PeerOptions { MaxTxn = BackupSource.MaxTxn, ExtendedTypesEnabled = true });

    /// <summary>The first transaction after the point; null until the log has reached it.</summary>
    public Zxid? Excluded { get; private set; }

    /// <summary>True if no further transaction can belong to the state.</summary>
    public bool IsComplete => Excluded is not null || State.LastZxid >= _point.Zxid;

    /// <summary>True unless the snapshot may have changes that were made after the point.</summary>
    public bool FitsPoint
    {
        get
        {
            if (State.LastZxid < _end || Excluded <= _end)
                return false;
            return _included?.Zxid >= _end || _point.Includes(_end, _written);
        }
    }

    public RestoredState Result => new(State, _included?.Time ?? _written, DigestMismatch) { Newest = State.LastZxid };

    // Apache's leader sometimes logs a single wrong digest. A later one that agrees proves the state, but not the moments in a hole.
    private string? DigestMismatch
    {
        get
        {
            if (_hole is var (last, next))
                return $"the log jumps from {last} to {next}, and the digest after the jump does not match: the end of "
                    + "the earlier epoch is missing";
            var isRight = State.EndsWithRightDigest;
            return isRight
                ? null
                : $"the digest at {State.LastZxid} does not match the znodes: changes are missing, or come from another "
                + "ensemble or a diverged server";
        }
    }

    /// <summary>Applies a transaction, unless the snapshot has it. False if it is after the point.</summary>
    /// <exception cref="InvalidDataException">Transactions before it are missing.</exception>
    public bool Take(ReadOnlySpan<byte> txn)
    {
        var input = new JuteReader(txn);
        var header = TxnHeader.Read(ref input);
        var (zxid, time) = (new Zxid(header.Zxid), DateTimeOffset.FromUnixTimeMilliseconds(header.Time));
        var isNew = zxid > State.LastZxid;
        if (isNew && !TxnLogFormat.Follows(zxid, State.LastZxid))
            throw new InvalidDataException(
                $"The transaction logs have a gap: the changes between {State.LastZxid} and {zxid} are missing.");
        if (!_point.Includes(zxid, time))
        {
            Excluded = zxid;
            return false;
        }

        if (isNew)
            Apply(zxid, txn);
        if (zxid == State.LastZxid)
            _included = (zxid, time);
        return true;
    }

    private void Apply(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        try
        {
            State.Replay(txn);
            _hole ??= State.Hole;
        }
        catch (InvalidTransactionException e)
        {
            throw new InvalidDataException($"The transaction {zxid} can't be applied: {e.Message}", e);
        }
    }
}
