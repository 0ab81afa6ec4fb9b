using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>
/// The two epochs that protect committed transactions: the newest that this server has promised to a leader, after which it follows no
/// older one, and the newest whose leader's history it has. Both are the values on disk: an epoch that is being saved does not count yet.
/// </summary>
internal sealed class Epochs(long accepted, long current, DiskLane disk)
{
    /// <summary>A leader with other voters than before skips so many epochs, so that it outranks servers that return.</summary>
    public const int SkippedForOtherVoters = 1_000;

    private readonly Queue<(bool IsAccepted, long Epoch)> _saving = new();

    public long Accepted { get; private set; } = accepted;

    public long Current { get; private set; } = current;

    public bool Saving => _saving.Count > 0;

    public void SaveAccepted(long epoch)
    {
        Invariant.Holds(epoch > Accepted);
        Save(DiskEffectKind.SaveAcceptedEpoch, epoch);
    }

    public void SaveCurrent(long epoch)
    {
        Invariant.Holds(epoch >= Current && epoch <= Accepted);
        Save(DiskEffectKind.SaveCurrentEpoch, epoch);
    }

    /// <summary>The first of the epochs that are being saved is on disk.</summary>
    public void OnSaved()
    {
        var (isAccepted, epoch) = _saving.Dequeue();
        if (isAccepted)
            Accepted = epoch;
        else
            Current = epoch;
    }

    /// <summary>
    /// Takes the epochs that a restart would read. In memory the current epoch may be larger, because a transaction of it was logged. If
    /// that transaction was truncated, the server must no longer claim the epoch in elections.
    /// </summary>
    public void OnRead(long accepted, long current)
    {
        Accepted = Math.Max(Accepted, accepted);
        Current = current;
    }

    /// <summary>
    /// The log has a transaction of this epoch. So the server has the history that the epoch began with, even if the role ended before the
    /// epoch was saved.
    /// </summary>
    public void OnLogged(long epoch)
    {
        Accepted = Math.Max(Accepted, epoch);
        Current = Math.Max(Current, epoch);
    }

    private void Save(DiskEffectKind kind, long epoch)
    {
        _saving.Enqueue((kind == DiskEffectKind.SaveAcceptedEpoch, epoch));
        disk.Add(kind, Zxid.OfEpoch(epoch));
    }
}
