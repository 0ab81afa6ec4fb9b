using Quoll.Client;

namespace Quoll.Recipes.Locks;

/// <summary>What a <see cref="FencedClient"/> checks: the znode that stands for a lock or a partition.</summary>
internal interface IFence
{
    string Node { get; }

    /// <summary>The line in which commits take turns, so that none overtakes a retry; null without retries.</summary>
    string? Line { get; }

    /// <summary>Work that <see cref="Validate"/> has begun. Until it is done, a change may not last.</summary>
    Task? Preparation => null;

    /// <summary>The version that the znode must have; -1 for any.</summary>
    /// <exception cref="LockLostException">No version proves the ownership any more.</exception>
    int VersionToCheck();

    /// <summary>A check has failed, and the znode has this version now.</summary>
    void Learn(int version);

    /// <summary>Is called just before changes are sent. Throws if the owner must not make them.</summary>
    void Validate(Transaction changes);

    /// <summary>The znode is gone. Its watch reports that too, but perhaps after the owner has asked IsLost.</summary>
    void OnGone();

    /// <summary>The exception for a change that was refused.</summary>
    LockLostException Lost(string why);
}
