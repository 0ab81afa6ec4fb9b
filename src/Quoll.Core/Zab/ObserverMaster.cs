using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>
/// A follower that serves observers, so that the leader does not have to send everything to each of them. It takes the epoch and all
/// commits from its leader. Observers that connect before it is in sync wait.
/// </summary>
internal sealed class ObserverMaster : LearnerMaster
{
    private readonly Learner _learner;
    private Instant _nextPing;
    private Zxid _informed;
    private bool _begun;

    public ObserverMaster(Ensemble ensemble, ILearnerRequests requests, Learner learner, Instant now)
        : base(ensemble, requests, now) => _learner = learner;

    public override long Epoch => _learner.Epoch;

    public override Proposals Proposals => _learner.Proposals;

    public override Term Term => _learner.Term;

    public override bool HasEpoch => true;

    protected override MemberFeatures? Features => Term.Features;

    protected override AclInheritance? InheritAcls => _learner.InheritAcls;

    protected override long LeaderAfterChange => _learner.Successor ?? _learner.Master;

    /// <summary>This server is in sync with its leader.</summary>
    public void Begin(Zxid? snapshot)
    {
        _begun = true;
        _informed = Proposals.Committed;
        Sync = new LearnerSync(Ensemble, this, snapshot);
        Pinger = new Pinger(Ensemble.Peers, _learner.Lease);
        _nextPing = Now;
        foreach (var learner in Set.Where(HandlerState.Introduced))
            AskForPromise(learner);
    }

    /// <summary>
    /// Sends new commits to the observers. Must be called before they are applied, so that none is skipped, whether it was proposed before
    /// or after the first observer connected (ZOOKEEPER-5088).
    /// </summary>
    public void OnCommitted()
    {
        if (!_begun || Proposals.Committed == _informed)
            return;
        var before = _informed;
        _informed = Proposals.Committed;
        SendCommits(before);
        foreach (var learner in Set.Where(HandlerState.Promised))
            StartUnlessAhead(learner);
    }

    public void Advance(Instant now)
    {
        Now = now;
        RefuseLate();
        if (now < _nextPing)
            return;
        _nextPing = now + Math.Min(Ensemble.TickTime / 2, Lease?.PingInterval ?? int.MaxValue);
        foreach (var learner in Set.Where(HandlerState.Active))
            PingBoth(learner);
    }

    protected override void OnIntroduced(LearnerHandler learner, Zxid promised)
    {
        if (!learner.IsObserver)
            Refuse(learner, "only observers may connect to a follower; voters must connect to the leader");
        else if (_begun)
            AskForPromise(learner);
    }

    protected override bool OnPromise(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var epoch = reader.ReadInt();
        if (reader.Malformed)
            return false;
        learner.OnPromised(new Zxid(packet.Zxid), reader.Rest.SequenceEqual(Ensemble.QuollMark), counts: false);
        if (epoch > Epoch || learner.LastZxid.Epoch > Epoch)
            Refuse(learner,
                $"its history (epoch {epoch}, {learner.LastZxid}) is ahead of this server's, "
                + "so this server cannot be its observer master");
        else
            StartUnlessAhead(learner);
        return true;
    }

    protected override void OnJoined(FeaturesRow server) => _learner.Report(server);

    protected override void OnInSync(LearnerHandler learner) => Activate(learner);

    // An observer has only committed transactions. If it was served by another server before, it may have more than this one. It must not
    // lose what its clients have seen, so it waits until this server has the same.
    private void StartUnlessAhead(LearnerHandler learner)
    {
        if (learner.LastZxid.Epoch < Epoch || learner.LastZxid.IsEpochStart || learner.LastZxid <= Proposals.Committed)
            Sync.Start(learner);
    }
}
