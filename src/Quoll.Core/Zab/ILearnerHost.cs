using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>The work of a learner that concerns the tree or clients.</summary>
internal interface ILearnerHost
{
    /// <summary>The disk will truncate the history; after that, the rest is loaded again.</summary>
    void OnTruncation();

    /// <summary>A snapshot begins to arrive. It includes all transactions up to this one.</summary>
    void OnSnapshotBegins(Zxid zxid);

    /// <summary>Write the tree, and the transactions applied to it since, to disk; then remove all other files.</summary>
    void SaveSnapshot();

    /// <summary>The learner is in sync: serve clients.</summary>
    void OnActive();

    /// <summary>The leader has sent its table of features: pass it on to observers.</summary>
    void OnFeatures();
}

/// <summary>Handles the packets of a leader that concern clients.</summary>
internal interface ILeaderReplies
{
    void OnRevalidated(scoped in QuorumPacket packet);

    void OnSync();

    /// <summary>This server has reported a full disk, while a quorum of the others can write.</summary>
    void OnOthersHaveSpace();

    /// <summary>The sessions that were active since the last ping, to be sent with the answer.</summary>
    ReadOnlySpan<byte> TakeTouched();
}
