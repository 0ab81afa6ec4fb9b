using Quoll.Core.Quorum;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Roles;

/// <summary>Commits what its own disk has. It continues the epoch of its log, unless that is an ensemble's.</summary>
internal sealed class StandaloneLeader : IProposer
{
    private readonly DiskLane _disk;
    private LoneEpoch? _unsavedEpoch;

    public StandaloneLeader(RecoveredState recovered, DiskLane disk, MemberFeatures? features)
    {
        _disk = disk;
        _unsavedEpoch = recovered.IsOfEnsemble ? new LoneEpoch(recovered) : null;
        Proposals = new Proposals(recovered.LastZxid);
        Term = new Term(_unsavedEpoch?.Epoch ?? recovered.LastZxid.Epoch, null, null) { Features = features };
    }

    public Term Term { get; }

    public Proposals Proposals { get; }

    public Zxid NextZxid => Proposals.NextIn(Term.Epoch);

    public void Propose(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        Invariant.Holds(zxid == NextZxid);
        _unsavedEpoch?.Save(txn, _disk);
        _unsavedEpoch = null;
        _disk.Add(DiskEffectKind.Append, zxid, Proposals.Add(zxid, txn));
    }

    public void OnSynced(Zxid zxid)
    {
        Proposals.OnSynced(zxid);
        Proposals.Commit(zxid);
    }
}
