namespace Quoll.Core.Zab;

/// <summary>
/// Decides when a server whose digest differs from its leader's asks for a snapshot. It serves and votes meanwhile:
/// the leader's digest may be the wrong one, and that must not stop an ensemble.
/// </summary>
internal sealed class DigestRepair
{
    private const int PauseMs = 600_000;

    private Instant? _repairedAt;

    /// <summary>The newest digest that another leader sent differs from this server's.</summary>
    public bool IsTreeWrong { get; private set; }

    /// <summary>Takes the result of the newest comparison; null if there was none.</summary>
    public void OnCompared(bool? isRight) => IsTreeWrong = !isRight ?? IsTreeWrong;

    public bool WantsSnapshot(Instant now) => IsTreeWrong && (_repairedAt is not { } last || now - last >= PauseMs);

    public void OnSnapshotAdopted(Instant now)
    {
        if (IsTreeWrong)
            _repairedAt = now;
        IsTreeWrong = false;
    }
}
