namespace Quoll.Core.Roles;

/// <summary>
/// The phases of a member of an ensemble. Those from <see cref="SavingEpoch"/> to <see cref="Resting"/> are the waits
/// after a role has ended. <c>docs/internals/architecture.md</c> has the diagram.
/// </summary>
internal enum RolePhase
{
    Looking,
    Leading,
    Learning,

    /// <summary>An epoch that the role began to save is not on disk yet.</summary>
    SavingEpoch,

    /// <summary>The learners are being told the next leader.</summary>
    HandingOver,

    SyncingLog,

    /// <summary>Even uncommitted transactions count in the next election, so memory must have them, too.</summary>
    Applying,

    /// <summary>Memory may differ from the disk in unknown ways, so the directory is read again.</summary>
    Reloading,

    /// <summary>The server waits for a pause to end, or for free space.</summary>
    Resting,

    /// <summary>The server stops, and takes no other role.</summary>
    Retired,
}
