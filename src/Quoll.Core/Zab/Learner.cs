using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>
/// Zab's follower or observer: promises the leader's epoch, receives its history, and then logs, acknowledges and applies its proposals. It
/// acknowledges only what its disk has confirmed.
/// </summary>
internal sealed class Learner
{
    private readonly Ensemble _ensemble;
    private readonly ILearnerHost _host;
    private readonly ILeaderReplies _replies;
    private readonly MasterPort _master;
    private Instant _now;
    private readonly ConnectAttempts _attempts;
    private readonly ReceivedHistory _received;
    private readonly MemberChanges _changes;
    private readonly LearnerDiskWatch _diskWatch;
    private PingAnswers? _pings;
    private LeaseLink? _leaseLink;
    private MemberFeatures? _features;
    private UnreachedVoters? _unreached;
    private LeaderInheritance? _inheritance;
    private Instant _activeSince;
    private SessionReports? _sessionReports;   // null under a master with Quoll's mark
    private bool? _reportedFreeSpace;   // null if the master cannot read such a report

    public Learner(Ensemble ensemble, ILearnerHost host, ILeaderReplies replies, MasterPort master, Instant now)
    {
        _ensemble = ensemble;
        _host = host;
        _replies = replies;
        _master = master;
        _now = now;
        _attempts = new ConnectAttempts(now + ensemble.SyncTime);
        _received = new ReceivedHistory(ensemble);
        _changes = new MemberChanges(ensemble, master);
        _diskWatch = new LearnerDiskWatch(ensemble);
        Watch = new LeaderWatch(ensemble, master.Server, now);
        Connect();
    }

    public LearnerPhase Phase { get; private set; }

    public Link Link { get; private set; } = null!;

    public LeaderWatch Watch { get; }

    /// <summary>Null before the learner is active, and under a master that grants none.</summary>
    public Lease? Lease => _pings?.Lease;

    /// <summary>Known once the learner is active.</summary>
    public Term Term { get; private set; }

    /// <inheritdoc cref="LeaderInheritance.Value"/>
    public AclInheritance? InheritAcls => _inheritance?.Value;

    /// <summary>The leader, or the follower that an observer learns from.</summary>
    public long Master => _master.Server;

    public long Epoch { get; private set; }

    /// <inheritdoc cref="ReceivedHistory.Proposals"/>
    public Proposals Proposals => _received.Proposals;

    /// <summary>Null while the role lasts.</summary>
    public RoleEnd? Ended { get; private set; }

    /// <summary>Null unless the role has ended because the master lacks this server's confirmed writes.</summary>
    public Refusal? Refusal { get; private set; }

    /// <summary>Null before the master has sent its epoch.</summary>
    public HistoryCheck? History { get; private set; }

    /// <summary>
    /// The leader was named, and not elected. It refuses connections until it knows that itself.
    /// </summary>
    public bool MasterIsAppointed { get; init; }

    /// <summary>
    /// An epoch that is known to have ended. An observer does not join a follower that is still in it.
    /// </summary>
    public long? EndedEpoch { get; init; }

    /// <summary>Disk and memory may differ: the state must be read from disk again.</summary>
    public bool MemoryIsUnknown => _received.IsInMemory || Phase == LearnerPhase.Truncating;

    /// <summary>False while packets must wait for the disk.</summary>
    public bool Accepts => Ended is null && (!IsBehindOnDisk || MustReadPings)
        && Phase is not (LearnerPhase.SavingAcceptedEpoch or LearnerPhase.Truncating or LearnerPhase.SavingHistory
            or LearnerPhase.SavingCurrentEpoch);

    /// <inheritdoc cref="MemberChanges.Successor"/>
    public long? Successor => _changes.Successor;

    private bool NeedsSnapshot => _ensemble.Eligibility.IsLost || History!.AsksForSnapshot;

    // Only committed transactions stop the reading. The COMMIT of others is behind them in the same connection.
    private bool IsBehindOnDisk =>
        Proposals.Synced < Proposals.Committed && Proposals.Bytes > _ensemble.UnappliedLimit();

    // Without a second connection, a learner that stopped reading would no longer report its clients' sessions.
    private bool MustReadPings => Phase == LearnerPhase.Active && _leaseLink is null;

    public bool Owns(Link link) => link == Link || link == _leaseLink?.Link;

    public void OnLinkUp(Link link)
    {
        if (link == _leaseLink?.Link)
            _leaseLink.OnUp(Epoch);
        if (link != Link)
            return;

        // A server that is not in the list follows, and its acknowledgements do not count until it is.
        var type = _changes.Observes ? PacketType.ObserverInfo : PacketType.FollowerInfo;
        _ensemble.Peers.Send(Link, type, Zxid.OfEpoch(_ensemble.Epochs.Accepted), Introduction.Of(_ensemble));
        Phase = LearnerPhase.Introduced;
    }

    public void OnLinkDown(Link link)
    {
        link.Closed = true;
        if (link != Link)
            return;
        if (MasterIsAppointed && Phase == LearnerPhase.Introduced && _attempts.IsFirst)
            Retry();   // the master was told at the same time as this server, and usually knows by now
        else if (Phase is LearnerPhase.Connecting or LearnerPhase.Introduced or LearnerPhase.Syncing)
            _attempts.Rest(_now);   // not at once: the connection may break again and again
        else
            End(_changes.Why is null ? EndCause.Disconnected : EndCause.Reconfig, _changes.Why ?? "connection closed");
    }

    /// <summary>The leader has sent something.</summary>
    public void OnReceived() => Watch.OnReceived(_now, Phase);

    public void Advance(Instant now)
    {
        _now = now;
        if (Ended is not null)
            return;
        if (!Accepts)
            Watch.OnWaitingForDisk();
        if (Watch.WhyLeave(now, Phase) is { } why)
            End(EndCause.Silence, why);
        else if (_attempts.IsNextDue(now))
            Retry();
        else if (Phase == LearnerPhase.Active)
            AdvanceActive();
    }

    public void OnPacket(Link link, scoped in QuorumPacket packet)
    {
        if (link == Link)
            OnPacket(packet);
        else if ((PacketType)packet.Type == PacketType.Ping)
            OnLeasePing(link, packet);
        else
            End(EndCause.InvalidData,
                $"it sent an unexpected packet of type {(PacketType)packet.Type} on the heartbeat connection");
    }

    private void OnPacket(scoped in QuorumPacket packet)
    {
        var zxid = new Zxid(packet.Zxid);
        if (_changes.ObjectionTo(packet, Phase) is { } why)
            Rest(EndCause.Reconfig, why, _ensemble.SyncTime);
        var fits = Ended is not null || ((PacketType)packet.Type, Phase) switch
        {
            (PacketType.LeaderInfo, LearnerPhase.Introduced) => OnLeaderInfo(zxid, packet.Data.Span),
            (PacketType.Diff, LearnerPhase.Syncing) => !NeedsSnapshot,
            (PacketType.Truncate, LearnerPhase.Syncing) => !NeedsSnapshot && OnTruncate(zxid),
            (PacketType.Snapshot, LearnerPhase.Syncing) => OnSnapshot(zxid),
            (PacketType.Proposal, >= LearnerPhase.Syncing) => OnProposal(zxid, packet.Data.Span),
            (PacketType.Commit, >= LearnerPhase.Syncing) => OnCommit(zxid, null),
            (PacketType.CommitAndActivate, >= LearnerPhase.Syncing) => OnCommit(zxid, MemberChanges.LeaderIn(packet.Data.Span)),
            (PacketType.Inform, >= LearnerPhase.Syncing) => OnInform(zxid, packet.Data.Span, null),
            (PacketType.InformAndActivate, >= LearnerPhase.Syncing) => packet.Data.Length > sizeof(long)
                && OnInform(zxid, packet.Data.Span[sizeof(long)..], MemberChanges.LeaderIn(packet.Data.Span)),
            (PacketType.NewLeader, LearnerPhase.Syncing) => OnNewLeader(zxid, packet.Data.Span),
            (PacketType.UpToDate, LearnerPhase.Synced) => OnUpToDate(packet.Data.Span),
            (PacketType.Ping, LearnerPhase.Syncing or LearnerPhase.Synced) => true,   // only active learners answer
            (PacketType.Ping, LearnerPhase.Active) => OnPing(packet),
            (PacketType.Revalidate or PacketType.Sync or PacketType.DiskSpace, LearnerPhase.Active) => OnReply(packet),
            (PacketType.HandOver, LearnerPhase.Active) => OnHandOver(MemberChanges.LeaderIn(packet.Data.Span)),
            (PacketType.Features, LearnerPhase.Synced or LearnerPhase.Active) => OnFeatures(packet.Data.Span),
            (PacketType.InheritAcls, LearnerPhase.Synced or LearnerPhase.Active) =>
                _inheritance!.TryReplace(packet.Data.Span),
            _ => false,
        };
        if (!fits && Ended is null)
            End(EndCause.InvalidData,
                $"it sent an unexpected packet of type {(PacketType)packet.Type} with zxid {zxid} (protocol error)");
    }

    /// <summary>The snapshot has been received.</summary>
    public void OnSnapshotReceived()
    {
        Invariant.Holds(Phase == LearnerPhase.ReceivingSnapshot);
        Phase = LearnerPhase.Syncing;
    }

    /// <summary>The leader's tree is on disk, and no file of another history is beside it.</summary>
    public void OnHistoryAdopted()
    {
        Invariant.Holds(Phase == LearnerPhase.SavingHistory);
        _received.OnSnapshotAdopted(History!.TableOfSnapshot(Proposals.Committed));
        _ensemble.Digests.OnSnapshotAdopted(_now);
        _ensemble.TruncatesExactly = true;
        SaveCurrentEpoch();
    }

    /// <summary>The log was truncated, and memory was loaded from what is left.</summary>
    public void OnTruncated(Zxid last)
    {
        Invariant.Holds(Phase == LearnerPhase.Truncating);

        if (!_received.TryContinueAfter(last))
        {
            _ensemble.TruncatesExactly = false;
            End(EndCause.History,
                $"this server's log could not be truncated at zxid {_received.Last}, as the leader requires: the log "
                + $"now ends at {last}");
            return;
        }

        Phase = LearnerPhase.Syncing;
    }

    public void OnEpochSaved()
    {
        if (Ended is not null)
            return;
        if (Phase == LearnerPhase.SavingAcceptedEpoch)
            Promise((int)_ensemble.KnownEpoch);
        else if (Phase == LearnerPhase.SavingCurrentEpoch)
            AcknowledgeEpoch();
    }

    public void OnSynced(Zxid zxid)
    {
        Proposals.OnSynced(zxid);
        _diskWatch.OnProgress();
        if (Ended is not null)
            return;
        LeaveIfDue();
        if (Phase >= LearnerPhase.Synced)
            Acknowledge();
        else if (Phase == LearnerPhase.SavingHistory && !_received.IsInMemory && Proposals.Synced == Proposals.Last)
            SaveCurrentEpoch();
    }

    public void End(EndCause cause, string why, NextRole? next = null)
    {
        long? unreachable = Phase == LearnerPhase.Connecting ? Master : null;
        next ??= Successor is { } server ? new NextRole.Appoint(server) : new NextRole.Elect(unreachable);
        Ended ??= new RoleEnd(cause, why, next);
        _ensemble.Peers.Close(Link);
        if (_leaseLink is not null)
            _ensemble.Peers.Close(_leaseLink.Link);
    }

    /// <inheritdoc cref="LearnerDiskWatch.Hangs"/>
    public bool DiskHangs => _diskWatch.Hangs;

    /// <summary>Tells the master the features of this server, or of one of its observers.</summary>
    public void Report(FeaturesRow server) =>
        _ensemble.Peers.Send(Link, PacketType.Features, default, MemberFeatures.Encode(server));

    /// <inheritdoc cref="LeaderInheritance.Confirm"/>
    public void ConfirmInheritance() => _inheritance?.Confirm(Link);

    private void AdvanceActive()
    {
        _ensemble.Preference.OnFollowing(Master, _now - _activeSince);
        _unreached?.ReportChange(Link);
        var hasFreeSpace = _ensemble.CanBeginEpoch;
        if (_reportedFreeSpace == !hasFreeSpace)
        {
            _reportedFreeSpace = hasFreeSpace;
            byte[] data = [Convert.ToByte(hasFreeSpace)];
            _ensemble.Peers.Send(Link, PacketType.DiskSpace, default, data);
        }

        if (_sessionReports?.IsOverdue(_now) == true && TakeTouched() is { IsEmpty: false } sessions)
            _ensemble.Peers.Send(Link, PacketType.Ping, SessionReports.Unasked, sessions);
        if (Lease is { } lease && _leaseLink?.WhyLeave(_now, lease) is { } why)
            End(_leaseLink.Link.Closed ? EndCause.Disconnected : EndCause.Silence, why);
        else if (_diskWatch.WhyLeave(Proposals) is { } stalled && _changes.Observes)
            End(EndCause.Disk, stalled);
    }

    private ReadOnlySpan<byte> TakeTouched()
    {
        _sessionReports?.RestartTimeout(_now);
        return _replies.TakeTouched();
    }

    private void Rest(EndCause cause, string why, int milliseconds) =>
        End(cause, why, new NextRole.Rest(_now + milliseconds, Master));

    private bool Refuses(Refusal? refusal)
    {
        Refusal = refusal;
        if (refusal is not null)
            Rest(EndCause.History, refusal.Why, _ensemble.TickTime);
        return refusal is not null;
    }

    private void Retry()
    {
        if ((Phase == LearnerPhase.Connecting || (MasterIsAppointed && Phase == LearnerPhase.Introduced)) && _attempts.MayGoOn(_now))
            Connect();
        else
            End(EndCause.Disconnected, Phase == LearnerPhase.Connecting ? "it can't be reached" : "connection closed");
    }

    private void Connect()
    {
        _attempts.Begin();
        Phase = LearnerPhase.Connecting;
        Link = _ensemble.Peers.Connect(_master);
    }

    private bool OnLeaderInfo(Zxid zxid, ReadOnlySpan<byte> data)
    {
        Epoch = zxid.Epoch;
        if (Epoch == EndedEpoch)
        {
            End(EndCause.Epoch, $"it is still in epoch {Epoch}, which has ended");
            return true;
        }

        var info = LeaderInfo.Read(data);
        _sessionReports = data.EndsWith(Ensemble.QuollMark) ? null : new SessionReports(_ensemble);
        _features = info is { HasExtensions: true } ? _ensemble.Features : null;
        _inheritance = new LeaderInheritance(_ensemble, info);
        History = new HistoryCheck(_ensemble, _master, Epoch, info);
        if (Refuses(History.BeforePromise(_now)))
            return true;
        if (History.IsBelowFloor)
        {
            Rest(EndCause.History, "it lacks confirmed writes that this server has lost", _ensemble.TickTime);
            return true;
        }

        _ensemble.Keeper.OnAmongOthers();
        if (History.IsOutdated)
        {
            var why = $"its epoch {Epoch} is older than {_ensemble.Epochs.Accepted}, "
                + "which this server has accepted from another leader";
            Rest(EndCause.Epoch, $"{why}. If this persists, restart the leader of epoch {Epoch}", _ensemble.TickTime);
        }
        else if (Epoch <= _ensemble.Epochs.Accepted)
        {
            Promise(-1);
        }
        else
        {
            Phase = LearnerPhase.SavingAcceptedEpoch;
            _ensemble.Epochs.SaveAccepted(Epoch);
        }

        _reportedFreeSpace = info is null ? null : true;
        if (info?.LeaseOffer > 0 && _ensemble.CanHandOver && !_changes.Observes)
            _unreached = new UnreachedVoters(_ensemble, Master);
        if (Ended is null && info is { LeaseOffer: > 0 })
            _leaseLink = new LeaseLink(_ensemble, _master, info.LeaseOffer);
        return true;
    }

    private void Promise(int currentEpoch)
    {
        if (_features is not null)
            Report(new FeaturesRow(_ensemble.Self, (int)_features.Own));
        _inheritance!.Ask(Link);
        Introduction.Promise(_ensemble, Link, currentEpoch, History!.AsksForSnapshot);
        Phase = LearnerPhase.Syncing;
    }

    private bool OnTruncate(Zxid zxid)
    {
        if (zxid > _received.Last || Proposals.Count > 0)
            return false;
        if (Refuses(History!.BeforeReplacing(zxid)))
            return true;
        Phase = LearnerPhase.Truncating;
        _received.Truncate(zxid, History.FolderForTail(zxid));
        _host.OnTruncation();
        return true;
    }

    private bool OnSnapshot(Zxid zxid)
    {
        if (Proposals.Count > 0)
            return false;
        if (Refuses(History!.BeforeReplacing(zxid)))
            return true;
        _received.BeginReceivedSnapshot(zxid);
        Phase = LearnerPhase.ReceivingSnapshot;
        _host.OnSnapshotBegins(zxid);
        return true;
    }

    private bool OnProposal(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        if (_received.IsInTree(zxid))
            return true;
        if (!_received.MayFollow(zxid) || zxid.Epoch > Epoch)
            return false;

        _received.Add(zxid, txn);
        return true;
    }

    // An Apache follower may send transactions again that were in the log or the tree that it sent before.
    private bool OnInform(Zxid zxid, ReadOnlySpan<byte> txn, long? leader) =>
        zxid <= Proposals.Committed || (OnProposal(zxid, txn) && OnCommit(zxid, leader));

    /// <param name="zxid">The transaction that is committed, with all before it.</param>
    /// <param name="leader">The server that leads after a change of the members; null if none is named.</param>
    private bool OnCommit(Zxid zxid, long? leader)
    {
        if (!_received.TryCommit(zxid))
            return false;
        _changes.OnCommitted(Proposals.Committed, leader);
        _diskWatch.OnCommit();
        LeaveIfDue();
        if (MustReadPings && _received.BytesAwaitingDisk is > 0 and var bytes && bytes > _ensemble.BacklogLimit())
            End(EndCause.Disk,
                $"this server's disk cannot keep up: {bytes >> 20} MB of transactions are waiting to be written");
        return true;
    }

    private void LeaveIfDue()
    {
        if (_changes.IsDue(Proposals.Synced))
            End(EndCause.Reconfig, _changes.Why!);
    }

    private bool OnNewLeader(Zxid zxid, ReadOnlySpan<byte> config)
    {
        if (zxid != Zxid.OfEpoch(Epoch))
            return false;
        _changes.OnNewLeader(config);
        Phase = LearnerPhase.SavingHistory;
        if (_received.IsInMemory)
            _host.SaveSnapshot();
        else if (Proposals.Synced == Proposals.Last)
            SaveCurrentEpoch();
        return true;
    }

    private void SaveCurrentEpoch()
    {
        Phase = LearnerPhase.SavingCurrentEpoch;
        _ensemble.Epochs.SaveCurrent(Epoch);
    }

    private void AcknowledgeEpoch()
    {
        _ensemble.OnHistoryReceived(History!.MasterHasMissingWrites);
        _ensemble.Peers.Send(Link, PacketType.Ack, Zxid.OfEpoch(Epoch));
        _received.OnEpochAcknowledged();
        Phase = LearnerPhase.Synced;
        OnReceived();
        Acknowledge();
    }

    private bool OnUpToDate(ReadOnlySpan<byte> data)
    {
        _pings = new PingAnswers(PingData.DurationIn(data));
        Term = new Term(Epoch, Lease, PingData.MovesLoggedSinceIn(data)) { Features = _features };
        if (_features is null)
            _ensemble.Features?.Clear();
        Phase = LearnerPhase.Active;
        _activeSince = _now;
        _diskWatch.OnProgress();
        _leaseLink?.RestartTimeout(_now);
        Watch.OnActive();
        _ensemble.Peers.Send(Link, PacketType.Ack, Zxid.OfEpoch(Epoch));
        _sessionReports?.RestartTimeout(_now);
        _changes.OnUpToDate(Proposals.Committed);
        if (_changes.Why is null)
            _host.OnActive();
        else
            LeaveIfDue();
        return true;
    }

    private bool OnPing(scoped in QuorumPacket packet)
    {
        Watch.OnPing(PingData.DurationIn(packet.Data.Span));
        _diskWatch.OnPing(new Zxid(packet.Zxid), Proposals);
        if (_leaseLink is null)
            OnLeasePing(Link, packet);
        else
            _ensemble.Peers.Send(Link, PacketType.Ping, new Zxid(packet.Zxid), Array.Empty<byte>());
        return true;
    }

    private void OnLeasePing(Link link, scoped in QuorumPacket packet)
    {
        _leaseLink?.RestartTimeout(_now);
        if (IsBehindOnDisk)
            OnReceived();   // the master decides how long it waits for this disk
        var answer = _pings!.Answer(packet.Data.Span, TakeTouched(), _now);
        _ensemble.Peers.Send(link, PacketType.Ping, new Zxid(packet.Zxid), answer);
    }

    private bool OnFeatures(ReadOnlySpan<byte> rows)
    {
        if (_features?.TryReplace(rows) != true)
            return false;
        _host.OnFeatures();
        return true;
    }

    private bool OnHandOver(long? successor)
    {
        if (successor is not { } next || !_ensemble.Config.Voters.Contains(next))
            return false;
        var appointed = _ensemble.CanHandOver ? new NextRole.Appoint(next) : null;
        End(EndCause.Handover, $"it has handed over to server {next}", appointed);
        return true;
    }

    private bool OnReply(scoped in QuorumPacket packet)
    {
        if ((PacketType)packet.Type == PacketType.Revalidate)
            _replies.OnRevalidated(packet);
        else if ((PacketType)packet.Type == PacketType.DiskSpace)
            OnOthersHaveSpace();
        else
            _replies.OnSync();
        return true;
    }

    private void OnOthersHaveSpace()
    {
        _diskWatch.OnOthersCanWrite();
        _replies.OnOthersHaveSpace();
    }

    private void Acknowledge()
    {
        if (!_changes.Observes)
            _received.Acknowledge(Link);
    }
}
