using System.Text;
using Quoll.Core.Election;
using Quoll.Core.Forwarding;
using Quoll.Core.Quorum;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Roles;

/// <summary>
/// Begins and ends the roles of a member of an ensemble. It looks for a leader, then leads or learns, and looks again when that ends.
/// Between two roles it waits until disk and memory are equal, so that it never claims a history that it would not have after a restart.
/// </summary>
internal sealed class RoleChanges : ILearnerHost
{
    private readonly PeerOptions _options;
    private readonly Replica _replica;
    private readonly Outbox _outbox;
    private readonly LearnerRequests _requests;
    private readonly LearnerRelay _relayed;
    private ObserverMasters? _masters;
    private readonly HashSet<Link> _early = [];
    private Instant _now;
    private bool _reloading;
    private bool _mustReload;
    private bool _returnsToMaster;
    private bool _isRetired;   // the server stops
    private bool _isAppointed;   // the next leader was not elected
    private long? _lastLeader;   // of the last role
    private long? _servedUnder;   // the leader of the last role that served
    private Zxid _adopted;
    private byte[] _folderForCopy = [];
    private Instant _nextSnapshot;
    private Instant? _looksAt;   // the files were read again, and the learner that has ended still rests

    public RoleChanges(PeerOptions options, Replica replica, RecoveredState recovered, Outbox outbox, Instant now)
    {
        _options = options;
        _replica = replica;
        _outbox = outbox;
        _now = now;
        var epochs = new Epochs(recovered.AcceptedEpoch, recovered.CurrentEpoch, outbox.Disk);
        var members = new Membership(options.ServerId, options.Ensemble!, outbox);
        members.Others.Self = options.Ensemble!.Members.GetValueOrDefault(options.ServerId) ?? options.OwnLine;
        Ensemble = new Ensemble(options.ServerId, members, epochs, replica.History, outbox.Peers, outbox.Disk, outbox.Notices)
        {
            TickTime = options.TickTime,
            InitTime = options.TickTime * options.InitLimit,
            SyncTime = options.TickTime * options.SyncLimit,
            LeaderTimeout = options.LeaderTimeout,
            LogsMoves = options.KeepsConnections,
            Features = MemberFeatures.Of(options, members),
            CanHandOver = options.LeaderTimeout > 0 && options.ElectionAlg != ElectionAlgorithm.Basic,
            Preference = new LeaderPreference(options.PreferredLeaders, options.PreferredLeaderDelay),
            BacklogLimit = options.Memory.Learners,
            UnappliedLimit = options.OutstandingBytesLimit,
            LongestStep = replica.LongestStep,
            SnapshotChoice = new SnapshotChoice(
                options.LargeLog, zxid => replica.Database.LogSizes.After(zxid), () => replica.Snapshots.EstimatedSize),
            IsLost = recovered.IsLost,
            Keeper = new HistoryKeeper(recovered.Record, recovered.LoneRun, outbox.Disk),
        };
        if (options.ElectionAlg != ElectionAlgorithm.Basic)
        {
            Members = members;
            members.Begin(recovered, options.ReconfigEnabled);
        }

        members.Changed = () => _masters = null;
        Election = IElection.Of(options.ElectionAlg, Ensemble, options.Seed);
        _requests = new LearnerRequests(replica, outbox.Peers, options);
        _relayed = new LearnerRelay(replica, outbox.Peers);
        Reader = new LinkReader(this, replica, outbox, options);
        Watch = new HistoryWatch(Ensemble, replica);
        Watch.OnRead(recovered, isStart: true);
        Look();
    }

    public Ensemble Ensemble { get; }

    public IElection Election { get; }

    /// <summary>Null with <c>electionAlg=0</c>, whose messages do not contain the ensemble configuration.</summary>
    public Membership? Members { get; }

    public LinkReader Reader { get; }

    public HistoryWatch Watch { get; }

    public Instant Now => _now;

    public ServerState State => Election.State;
    public Leader? Leader { get; private set; }
    public Learner? Learner { get; private set; }

    /// <summary>Serves observers while this server follows; null if it does not follow, or serves none.</summary>
    public ObserverMaster? Observers { get; private set; }

    /// <summary>The role that serves learners; null if this server has none.</summary>
    public LearnerMaster? Master => Leader is { } leader ? leader : Observers;

    /// <summary>True from the begin of a handover until the learners have left.</summary>
    public bool IsHandingOver => Leader?.Handover is { Phase: not HandoverPhase.Done };

    /// <summary>
    /// The server about which a learner asks the voters. None of them follows the follower that serves an observer. An
    /// observer that joins must not take that for a sign that its follower has failed.
    /// </summary>
    public long Watched => Learner!.Phase == LearnerPhase.Active ? Learner.Master : _lastLeader!.Value;

    private bool IsLooking => Leader is null && Learner is null && !_reloading;

    /// <summary>Ends the role, and reads the directory again. The host then carries out the request to rejoin.</summary>
    public void OnRejoinRequested()
    {
        const string Why = "an operator has run quoll rejoin";
        _mustReload = true;
        Leader?.End(Why);
        Learner?.End(Why);
        if (IsLooking)
        {
            Election.Pause();
            _replica.EndBeingAlone();
            Reload();
        }

        UpdateRole();
    }

    /// <summary>
    /// The server stops: it begins no other role. A leader dismisses its clients when its epoch ends.
    /// </summary>
    public void Retire()
    {
        _isRetired = true;
        if (IsLooking)
            Election.Pause();
        if (Leader is { Ended: null } leader)
            leader.StepDown();
        else
            _replica.DismissClients();
        UpdateRole();
    }

    /// <summary>A server has connected before a leader is elected: the link waits for that.</summary>
    public void AddEarly(Link link) => _early.Add(link);

    public void Advance(Instant now)
    {
        Ensemble.Pass(now - _now);
        _now = now;
        Election.Advance(now);
        Leader?.Advance(now);
        Learner?.Advance(now);
        AskForLeader();
        Observers?.Advance(now);
        Watch.MoveMark();
        Ensemble.Keeper.Advance(now);
        if (Watch.Conflicts.Advance(now) && IsLooking)
            Look();
        UpdateRole();
    }

    // If the leader is silent, asks the other voters whether they receive anything from it.
    private void AskForLeader()
    {
        if (Learner is null || State == ServerState.Looking || Election is not FastLeaderElection election)
            return;
        election.MissesLeader = Learner.Watch.IsSuspicious;
        if (Learner.Ended is null && Learner.Watch.IsQuestionDue())
            election.SendVote();
    }

    /// <summary>
    /// Another server has sent its ensemble configuration. Without a leader, this server takes a newer one, since a
    /// quorum of the old one may no
    /// longer be there.
    /// </summary>
    public void OnConfigReceived(long server)
    {
        if (IsLooking && Members!.TryTakeFrom(server))
            Look();
    }

    public void OnVoteReceived(long server) => _masters?.OnVoteReceived(server);

    public void OnLinkDown(Link link)
    {
        _early.Remove(link);
        Learner?.OnLinkDown(link);
        Master?.OnLinkDown(link);
        UpdateRole();
    }

    public void OnSnapshotSaved(Zxid zxid)
    {
        _replica.NewestSnapshot = zxid;
        _nextSnapshot = _now;
        Master?.OnSnapshotSaved(zxid);
        if (Learner is { Phase: LearnerPhase.SavingHistory, MemoryIsUnknown: true, Ended: null } && zxid == _adopted)
            _outbox.Disk.Add(DiskEffectKind.AdoptSnapshot, zxid, _folderForCopy);
        UpdateRole();
    }

    public void OnReloaded(RecoveredState state)
    {
        _replica.Replace(state);
        Ensemble.History.Become(state.History);
        Ensemble.Epochs.OnRead(state.AcceptedEpoch, state.CurrentEpoch);
        Members?.OnTruncated(state.LastZxid);
        Ensemble.Keeper.OnReplaced(state.Record.Table, state.Record.Mark);
        Watch.OnRead(state, isStart: false);
        _reloading = _mustReload = false;
        var learner = Learner is { Phase: LearnerPhase.Truncating, Ended: null } ? Learner : null;
        learner?.OnTruncated(state.LastZxid);
        if (learner is { Ended: null })
        {
            Learn(learner);
        }
        else
        {
            if (learner is { Ended: { } why })
                Leave(why);
            _looksAt = Learner?.RestsUntil;
            if (_looksAt is null)
                Look();
        }

        UpdateRole();
    }

    public void OnTruncation() => _replica.Release();

    public void OnSnapshotBegins(Zxid zxid)
    {
        _replica.Release();
        Reader.ExpectSnapshot(zxid);
    }

    public void SaveSnapshot()
    {
        // An Apache leader's tree may have changes whose commits follow it. Once these are applied, the tree is that of one zxid.
        _replica.ApplyCommitted();
        _adopted = _replica.Database.LastProcessed;
        _replica.Database.DigestsComparableFrom = _adopted;
        _folderForCopy = Learner!.History!.FolderForCopy();
        Ensemble.Keeper.OnReplacing(_adopted, Encoding.UTF8.GetString(_folderForCopy));
        _replica.Snapshots.Begin();
    }

    public void OnActive()
    {
        _replica.ApplyCommitted();
        Election.RaiseEpoch(Learner!.Epoch);
        _replica.NotifyMembers(Ensemble.Config);
        _replica.Serve(Learner.Term);
        _outbox.Peers.Stats.OnFollowing(_now, Ensemble.Votes);
        OnServing(Learner.Term);
        Observers?.Begin(_replica.NewestSnapshot);
        Ensemble.Notice(NoticeKind.Following, Learner.Master, $"epoch {Learner.Epoch}");
    }

    public void OnFeatures() => Observers?.SendFeatures();

    // Ends and begins roles, as the last input requires.
    public void UpdateRole()
    {
        if (Leader is { Phase: < LeaderPhase.Broadcasting, Ended: null } && Election.IsDeserted)
            Leader.End("a quorum has elected another leader");
        if (Learner is { Phase: LearnerPhase.Introduced } && Election is FastLeaderElection { HasLeaderYielded: true })
            Learner.End("the elected server has voted for another one");
        if (Leader is { Stranded: { } stranded, Ended: null } && HasNothingNewer(stranded.Server))
            Leader.MakeWayForStranded();
        if (Learner is { } learner && Watch.EndsForRepair(learner, _now))
            _returnsToMaster = Election is FastLeaderElection && !Ensemble.Members.Observes;
        Leader?.HandOverIfDue();
        if (Leader?.Ended is { } lost)
            EndRole(lost, Leader.Proposals, memoryIsUnknown: false);
        else if (Learner?.Ended is { } left)
            EndRole(left, Learner.Proposals, Learner.MemoryIsUnknown);
        if (Election is { State: ServerState.Looking, Elected: { } vote } && Leader is null && Learner is null)
            TakeRole(vote);
        if (Leader is { Phase: LeaderPhase.Broadcasting, Ended: null } leader && !_replica.Serves)
            Lead(leader);
        _replica.HistoryIsNeeded = Master is { NeedsHistory: true };
        if (Leader?.Ended is null && Master is { WantsSnapshot: true } && !_replica.Snapshots.Running && _now >= _nextSnapshot)
        {
            // A snapshot that fails is not begun again at once.
            _nextSnapshot = _now + Ensemble.InitTime;
            _replica.Snapshots.Begin();
        }
    }

    private bool HasNothingNewer(long server) => Election.HistoryOf(server) is { } history
        && (history.PeerEpoch, history.Zxid.Value).CompareTo((Ensemble.Epochs.Current, Ensemble.History.Last.Value)) <= 0;

    private void OnServing(Term term)
    {
        Ensemble.OnServing(term);
        _servedUnder = _lastLeader;
        Ensemble.Members.OnServing();
        Watch.Conflicts.End();
    }

    private void Reload()
    {
        _reloading = true;
        _replica.Release();
        if (Learner?.Phase != LearnerPhase.Truncating)
            _outbox.Disk.Add(DiskEffectKind.Reload, default);
    }

    private void TakeRole(Vote vote)
    {
        _replica.EndBeingAlone();
        _outbox.Peers.Stats.OnElected(_now);
        Ensemble.Notice(NoticeKind.Elected, vote.Leader, $"round {Election.Round}, history up to {vote.Zxid}");
        if (vote.Leader == _options.ServerId)
        {
            Election.Settle(ServerState.Leading, vote);
            Leader = new Leader(Ensemble, _requests, _replica.NewestSnapshot, _now)
            {
                IsAppointed = _isAppointed,
            };
            foreach (var link in _early)
                Leader.OnLink(link);
        }
        else
        {
            Election.Settle(Ensemble.Members.Observes ? ServerState.Observing : ServerState.Following, vote);
            foreach (var link in _early)
                _outbox.Peers.Close(link);
            Learner = new Learner(Ensemble, this, _relayed, MasterUnder(vote.Leader), _now)
            {
                MasterIsAppointed = _isAppointed,
                EndedEpoch = _replica.IsHolding && vote.Leader != _servedUnder ? Ensemble.LastTerm?.Epoch : null,
            };

            // Also a server that is not in the list: it may get a vote while it follows.
            if (_options.FollowersServeObservers && !Ensemble.Members.Observes)
                Observers = new ObserverMaster(Ensemble, _relayed, Learner, _now);
            Learn(Learner);
        }

        _early.Clear();
        (_isAppointed, _lastLeader) = (false, vote.Leader);
    }

    // A leader with an unfinished change may have no quorum without an observer that the change gives a vote. No follower serves before.
    private MasterPort MasterUnder(long leader) =>
        Ensemble.Members.Observes && _options.FollowersServeObservers
        && Ensemble.Members.Others.NewVotersOf(leader)?.Voters.Contains(Ensemble.Self) != true
            ? (_masters ??= new ObserverMasters(Ensemble.Members.Voters, new Prng(_options.Seed))).Next(leader)
            : new MasterPort(leader, ForObservers: false);

    private void Lead(Leader leader)
    {
        _replica.NotifyMembers(Ensemble.Config);
        _replica.Lead(leader, Ensemble.Keeper.LoneRun?.After);
        _outbox.Peers.Stats.OnLeading(_now);
        Election.RaiseEpoch(leader.Epoch);
        OnServing(leader.Term);
        Ensemble.Notice(NoticeKind.Leading, _options.ServerId, $"epoch {leader.Epoch}");
    }

    /// <summary>Sends the clients' requests over this learner, and applies what it receives to the current tree.</summary>
    public void Learn(Learner learner)
    {
        _relayed.Route = new LearnerRoute(learner, _outbox.Peers, Ensemble.Members, _options);
        _replica.Learn(learner.Proposals, _relayed.Route);
    }

    // Waits until the disk has done all work of this role, and makes memory equal to the disk; then the next role can begin.
    private void EndRole(string why, Proposals proposals, bool memoryIsUnknown)
    {
        if (_replica.Serves || State != ServerState.Looking)
            Leave(why);
        if (Ensemble.Epochs.Saving || _reloading || IsHandingOver)
            return;
        if (_looksAt is { } end && !_mustReload)
        {
            if (_now >= end)
                Look();
            return;
        }

        if (memoryIsUnknown || _mustReload)
        {
            Reload();
            return;
        }

        if (proposals.Synced < proposals.Last)
            return;

        // Transactions that are logged but not committed count in the next election: memory must have them, as the disk does.
        proposals.Commit(proposals.Last);
        _replica.ApplyCommitted();
        if (proposals.Count > 0)
            return;
        var isResting = _now < Learner?.RestsUntil;
        var waitsForDisk = Leader is { EndedByDisk: true } && !_replica.DiskHasFreeSpace;
        if (!isResting && !waitsForDisk)
            Look();
    }

    private void Leave(string why)
    {
        _outbox.Notices.Add(new Notice(NoticeKind.RoleEnded, Learner?.Master ?? _options.ServerId, 0, why)
        {
            IsPlanned = Leader?.Handover is not null || Learner?.HandedOverTo is not null,
        });
        Watch.SaveMark();
        if (Learner?.Refusal is { } refusal)
            Watch.OnRefused(refusal, Learner.Master, (Election as FastLeaderElection)?.JoinedThrough, _now);
        if (_replica.Serves)
            _masters?.OnServiceEnded();
        if (_isRetired)
            _replica.DismissClients();
        _replica.OnRoleEnded();
        _outbox.Peers.Stats.OnUnavailable(_now);
        foreach (var learner in IsHandingOver ? [] : Master?.Learners ?? [])
            learner.Close(_outbox.Peers);
        Observers = null;
        Election.Pause();
        Reader.ForgetSnapshot();
    }

    private void Look()
    {
        var successor = _returnsToMaster ? Learner?.Master : Leader?.Successor ?? Learner?.Successor;
        _returnsToMaster = false;
        _looksAt = null;
        if (Learner is { WasReached: false } or { RestsUntil: not null })
            Election.Avoid(Learner.Master, _now + Ensemble.InitTime);
        Leader = null;
        Learner = null;
        Ensemble.Epochs.OnLogged(Ensemble.History.Last.Epoch);
        if (_isRetired)
            return;
        _replica.OnLeaderLost();
        _outbox.Peers.Stats.OnLooking(_now);
        if (Ensemble.RejoinsFrom is null && successor is { } next && (next != Ensemble.Self || Ensemble.MayLead))
        {
            _isAppointed = true;
            ((FastLeaderElection)Election).Appoint(new Vote(next, Ensemble.KnownLast, Ensemble.KnownEpoch));
            return;
        }

        if (Election is FastLeaderElection fast)
            (fast.IsNewcomer, fast.Sponsorship.Sponsor) = (Ensemble.IsNewcomer, Ensemble.RejoinsFrom);
        var (last, epoch) = Ensemble.StaysOut
            ? (Zxids.Unknown, Vote.EpochOfOutsider)
            : (Ensemble.KnownLast, Ensemble.KnownEpoch);
        Election.Look(last, epoch, _now, mayLead: Ensemble.RejoinsFrom is null);
        var has = $"history up to {Ensemble.KnownLast}, epoch {Ensemble.KnownEpoch}";
        Ensemble.Notice(NoticeKind.Looking, _options.ServerId, has);
    }
}
