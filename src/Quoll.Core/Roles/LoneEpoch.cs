using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Roles;

/// <summary>
/// The epoch of a standalone server on the data of an ensemble, whose other members may have transactions with the next
/// numbers. Nothing is saved before its first transaction. Only the log shows it as the current epoch, so a truncation
/// undoes it.
/// </summary>
internal sealed class LoneEpoch
{
    private readonly LoneRun _run;
    private readonly HistoryRecord _record;

    public LoneEpoch(RecoveredState recovered)
    {
        _run = recovered.LoneRun ?? new LoneRun(recovered.LastZxid, recovered.CurrentEpoch);
        _record = recovered.Record;
        Epoch = Math.Max(recovered.AcceptedEpoch + 1, _run.Epoch + Epochs.SkippedForOtherVoters);
    }

    public long Epoch { get; }

    /// <summary>Marks the epoch's first transaction as committed. It is the last one that the record knows.</summary>
    public void SaveCommitMark(DiskLane disk) =>
        disk.Add(DiskEffectKind.SaveRecord, default, (_record with { Mark = _record.Table.Last }).ToBytes());

    /// <summary>Must be called before the epoch's first transaction is logged.</summary>
    public void Save(ReadOnlySpan<byte> firstTxn, DiskLane disk)
    {
        _record.Table.OnLogged(firstTxn);
        disk.Add(DiskEffectKind.SaveLoneRun, default, _run.ToBytes());
        disk.Add(DiskEffectKind.SaveAcceptedEpoch, Zxid.OfEpoch(Epoch));
        disk.Add(DiskEffectKind.SaveRecord, default, _record.ToBytes());
    }
}
