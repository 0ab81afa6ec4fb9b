using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>Numbers and logs transactions: the leader of an ensemble, or a standalone server.</summary>
internal interface IProposer
{
    Term Term { get; }

    Proposals Proposals { get; }

    Zxid NextZxid { get; }

    void Propose(Zxid zxid, ReadOnlySpan<byte> txn);

    /// <summary>Saves a commit mark now, which protects the epoch of this applied transaction.</summary>
    void SaveCommitMark(Zxid applied);
}
