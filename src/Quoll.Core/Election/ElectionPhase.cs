namespace Quoll.Core.Election;

/// <summary>The state of a fast election on one server.</summary>
internal enum ElectionPhase
{
    /// <summary>The role has ended, and the end of the history is not known yet. Messages wait.</summary>
    Paused,

    Voting,

    /// <summary>A leader is chosen, and the server has not taken its role yet.</summary>
    Decided,

    /// <summary>The server has a role, and names its leader to those that look.</summary>
    Settled,

    /// <summary>The same, once a quorum has begun the leader's epoch.</summary>
    Established,
}
