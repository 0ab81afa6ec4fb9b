namespace Quoll.Interop.Ensembles.RandomFaults;

internal enum FaultKind
{
    Kill,
    KillOfAll,
    Stop,
    Pause,
    Isolation,
    PulledCable,
    LossOfInput,
    LossOfOutput,
    LossInPair,
    PartialLoss,
    LossOnMainLink,
    LossOnLeaseLink,
    ResetOfMainLink,
    ResetOfLeaseLink,
    StalledDisk,
    FullDisk,
    ZeroedLog,
    GarbledLog,
    CutLog,
    Handover,
    Reconfig,
    FrozenClient,
}

/// <summary>A fault, with the numbers of the servers that it concerns.</summary>
/// <param name="Kind">What happens.</param>
/// <param name="Victim">The server that it hits.</param>
/// <param name="Partner">The other end of the victim's link: its leader, or a learner if the victim leads.</param>
/// <param name="Leader">The leader at the start of the round.</param>
internal sealed record Fault(FaultKind Kind, int Victim, int Partner, int Leader)
{
    public int Learner => Victim == Leader ? Partner : Victim;

    public bool MayOverlap => Kind is not (FaultKind.KillOfAll or FaultKind.FrozenClient);

    public bool DamagesLog => Kind is FaultKind.ZeroedLog or FaultKind.GarbledLog or FaultKind.CutLog;

    /// <summary>A server with a damaged log counts as harmed for the whole round, although it may catch up.</summary>
    public bool HarmsVictim => Kind is not (FaultKind.Handover or FaultKind.Reconfig or FaultKind.FrozenClient);

    /// <summary>Whether the fault can cut a server off from the leader, if it lasts for this time.</summary>
    public bool MayCutOff(int server, TimeSpan time) => Kind switch
    {
        FaultKind.FrozenClient => false,
        FaultKind.StalledDisk when Victim != Leader => server == Victim && time >= FaultInjector.SyncLimit,
        FaultKind.KillOfAll or FaultKind.Handover or FaultKind.Reconfig => true,
        _ => server == Victim || Victim == Leader,
    };

    public override string ToString() => $"{Kind} at server {Victim} (partner {Partner}, leader {Leader})";
}

/// <summary>A fault that has begun.</summary>
/// <param name="HasEffect">Looks for the proof that the fault has taken effect.</param>
/// <param name="End">Repairs the fault; null if it needs no repair.</param>
internal sealed record ActiveFault(Func<Task<bool>> HasEffect, Action? End = null)
{
    public ActiveFault(bool hasEffect, Action? end = null)
        : this(() => Task.FromResult(hasEffect), end)
    {
    }
}
