using Quoll.Core.Quorum;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Roles;

/// <summary>Commits what its own disk has. It continues the epoch of its log, unless that is an ensemble's.</summary>
internal sealed class StandaloneLeader : IProposer
{
    private readonly DiskLane _disk;
    private readonly LoneEpoch? _loneEpoch;

    public StandaloneLeader(RecoveredState recovered, DiskLane disk, MemberFeatures? features)
    {
        _disk = disk;
        _loneEpoch = recovered.IsOfEnsemble ? new LoneEpoch(recovered) : null;
        Proposals = new Proposals(recovered.LastZxid);
        Term = new Term(_loneEpoch?.Epoch ?? recovered.LastZxid.Epoch, null, null) { Features = features };
    }

    public Term Term { get; }

    public Proposals Proposals { get; }

    public Zxid NextZxid => Proposals.NextIn(Term.Epoch);

    public void Propose(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        Invariant.Holds(zxid == NextZxid);
        if (Proposals.Last.Epoch < Term.Epoch)
            _loneEpoch?.Save(txn, _disk);
        _disk.Add(DiskEffectKind.Append, zxid, Proposals.Add(zxid, txn));
    }

    public void SaveCommitMark(Zxid applied) => _loneEpoch?.SaveCommitMark(_disk);

    public void OnSynced(Zxid zxid)
    {
        Proposals.OnSynced(zxid);
        Proposals.Commit(zxid);
    }
}
