namespace Quoll.Core.Zab;

/// <summary>The steps by which a learner synchronizes with its leader.</summary>
internal enum LearnerPhase
{
    Connecting,

    /// <summary>Has sent its id, and waits for the epoch.</summary>
    Introduced,
    SavingAcceptedEpoch,

    /// <summary>Has promised the epoch, and receives the history that it lacks.</summary>
    Syncing,

    /// <summary>The disk deletes transactions that the leader does not have.</summary>
    Truncating,

    /// <summary>Receives a snapshot.</summary>
    ReceivingSnapshot,

    /// <summary>Has received the leader's history, and waits until it is on disk.</summary>
    SavingHistory,
    SavingCurrentEpoch,

    /// <summary>Has acknowledged the epoch, and waits until a quorum has.</summary>
    Synced,

    /// <summary>Serves clients.</summary>
    Active,
}
