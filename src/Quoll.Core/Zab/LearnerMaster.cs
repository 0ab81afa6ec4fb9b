using System.Buffers.Binary;
using System.Text;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>Handles the packets of learners that concern clients. Its methods return false for malformed data.</summary>
internal interface ILearnerRequests
{
    /// <summary>The learner forwards a request of a client.</summary>
    bool OnRequest(LearnerHandler learner, scoped in QuorumPacket packet);

    /// <summary>A client has reconnected to the learner: the learner asks whether its session is valid.</summary>
    bool OnRevalidate(LearnerHandler learner, scoped in QuorumPacket packet);

    /// <summary>The learner reports the sessions that were active since the last ping.</summary>
    bool OnTouched(LearnerHandler learner, ReadOnlySpan<byte> sessions);
}

/// <summary>
/// The server that learners synchronize with: the leader, or a follower that serves observers in its place. It first sends each learner the
/// history that it lacks, and then every commit.
/// </summary>
internal abstract class LearnerMaster(Ensemble ensemble, ILearnerRequests requests, Instant now)
{
    public List<LearnerHandler> Learners => Set.All;

    /// <summary>The bytes that wait for all learners. Each step reads this, so it allocates nothing.</summary>
    public long BacklogBytes
    {
        get
        {
            var total = 0L;
            foreach (var learner in Learners)
                total += learner.Backlog.Bytes;
            return total;
        }
    }

    public abstract long Epoch { get; }

    public abstract Proposals Proposals { get; }

    /// <summary>True once its history is that of its epoch. A snapshot taken from then on is one of this epoch.</summary>
    public abstract bool HasEpoch { get; }

    /// <summary>True once a quorum has the history with which the epoch began.</summary>
    protected virtual bool IsEstablished => true;

    /// <summary>A learner is being sent history from disk, or will be sent what follows it: none of that may be deleted.</summary>
    public bool NeedsHistory => Learners.Exists(learner => learner.State is HandlerState.Syncing or HandlerState.Synced
        || (learner is { State: HandlerState.Active, IsObserver: false } && learner.Acked < learner.Sent));

    /// <summary>The conditions under which its learners serve clients; known once it has an epoch.</summary>
    public abstract Term Term { get; }

    /// <summary>
    /// False once the epoch is about to end. The learners send their requests again to the next leader.
    /// </summary>
    protected virtual bool TakesRequests => true;

    /// <inheritdoc cref="Term.Features"/>
    protected virtual MemberFeatures? Features => Ensemble.Features;

    /// <summary>True if no client of a learner relies on an earlier <c>inheritAcls</c>.</summary>
    public bool IsInheritanceConfirmed => !Learners.Exists(learner => learner.UnconfirmedInheritance > 0);

    /// <summary>The leader's value.</summary>
    protected virtual AclInheritance? InheritAcls => Ensemble.InheritAcls();

    /// <summary>The role has ended, although links may still be open.</summary>
    protected virtual bool HasEnded => false;

    /// <summary>A learner needs a snapshot that does not exist: the peer must begin one.</summary>
    public bool WantsSnapshot => Learners.Exists(learner => learner.State == HandlerState.AwaitingSnapshot);

    protected Ensemble Ensemble { get; } = ensemble;

    protected LearnerSet Set { get; } = new(ensemble.Self, ensemble.Members);

    /// <summary>Null while this server cannot synchronize learners.</summary>
    protected LearnerSync Sync { get; set; } = null!;

    /// <summary>Null while this server cannot serve learners.</summary>
    protected Pinger Pinger { get; set; } = null!;

    /// <summary>This server's own lease; null if it has none.</summary>
    public Lease? Lease => Pinger?.Lease;

    public Instant Now { get; protected set; } = now;

    /// <summary>The ensemble configuration with which a learner begins.</summary>
    public virtual EnsembleConfig Announced => Ensemble.Members.Current;

    /// <summary>The server that leads once a change of the members is committed.</summary>
    protected abstract long LeaderAfterChange { get; }

    public void OnSnapshotSaved(Zxid zxid) => Sync?.OnSnapshotSaved(zxid);

    public void OnSnapshotMissing(Zxid zxid) => Sync?.OnSnapshotMissing(zxid);

    public void OnLink(Link link)
    {
        var learner = new LearnerHandler(link);
        learner.RestartTimeout(Now, Ensemble);
        Set.Add(learner);
    }

    public void OnLinkDown(Link link)
    {
        link.Closed = true;

        // A firewall may close the idle second connection during a long synchronization, which should still complete.
        if (Set.Find(link) is { } gone && (link == gone.Link || gone.State == HandlerState.Active))
            Drop(gone);
    }

    /// <summary>
    /// Extends the deadline of a learner that is reading. It may need long to read a large part of the history, and answers later packets
    /// only after that.
    /// </summary>
    public virtual void OnSending(Link link)
    {
        if (Set.Find(link) is not { State: >= HandlerState.Syncing } learner)
            return;
        learner.RestartTimeout(Now, Ensemble);
        learner.ExpectAckUntil(Now + Ensemble.SyncTime);
    }

    /// <summary>The learner has sent bytes that cannot be a packet.</summary>
    public void OnFault(Link link, string fault)
    {
        if (Set.Find(link) is { } learner)
            Refuse(learner, fault);
    }

    public void OnPacket(Link link, scoped in QuorumPacket packet)
    {
        if (HasEnded || Set.Find(link) is not { } learner)
            return;
        var fits = link == learner.Link
            ? OnPacket(learner, packet)
            : (PacketType)packet.Type == PacketType.Ping && OnPong(learner, learner.LeaseChannel!.Pings, packet);
        if (!fits)
            Refuse(learner,
                $"it sent an unexpected packet of type {(PacketType)packet.Type}, so this server closed the "
                + "connection");
    }

    private bool OnPacket(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        learner.RestartTimeout(Now, Ensemble);
        if ((PacketType)packet.Type == PacketType.Request)
            learner.OnForwarded(packet.Data.Length, Now + Ensemble.SyncTime);
        return ((PacketType)packet.Type, learner.State) switch
        {
            (PacketType.FollowerInfo or PacketType.ObserverInfo, HandlerState.Unknown) => OnIntroduction(learner, packet),
            (PacketType.LeaseLink, HandlerState.Unknown) => OnLeaseLink(learner, packet),
            (PacketType.AckEpoch, HandlerState.Asked) => OnPromise(learner, packet),
            (PacketType.Ack, _) => OnAck(learner, new Zxid(packet.Zxid)),
            (PacketType.Ping, >= HandlerState.Syncing) => OnPong(learner, learner.Pings, packet),
            (PacketType.Request, HandlerState.Active) => !TakesRequests || requests.OnRequest(learner, packet),
            (PacketType.Revalidate, HandlerState.Active) => requests.OnRevalidate(learner, packet),
            (PacketType.Features, HandlerState.Asked or HandlerState.Active) => OnFeatures(learner, packet.Data.Span),
            (PacketType.InheritAcls, HandlerState.Asked or HandlerState.Active) => OnInheritance(learner),
            (PacketType.DiskSpace, HandlerState.Active) => learner.OnDiskSpace(packet.Data.Span),
            (PacketType.Unreached, HandlerState.Active) => learner.OnUnreached(packet.Data.Span),
            _ => false,
        };
    }

    /// <summary>Sends the table of features to the active learners that can read it.</summary>
    public void SendFeatures() => Set.Where(HandlerState.Active).ForEach(SendFeatures);

    /// <summary>Sends the leader's <c>inheritAcls</c> to the active learners that have asked for it.</summary>
    public void SendInheritance() => Set.Where(HandlerState.Active).ForEach(SendInheritance);

    /// <summary>A server has joined this master, or one of its followers.</summary>
    protected virtual void OnJoined(FeaturesRow server)
    {
        if (Features!.Set(server))
            SendFeatures();
    }

    /// <summary>A learner has sent its id and the newest epoch that it has promised.</summary>
    protected abstract void OnIntroduced(LearnerHandler learner, Zxid promised);

    /// <summary>The learner has promised the epoch, and has sent its last zxid. Returns false for malformed data.</summary>
    protected abstract bool OnPromise(LearnerHandler learner, scoped in QuorumPacket packet);

    /// <summary>The learner has this history on disk.</summary>
    protected abstract void OnInSync(LearnerHandler learner);

    /// <summary>An active learner has acknowledged a transaction.</summary>
    protected virtual void OnAcked()
    {
    }

    /// <summary>Called for each committed transaction before its commit is sent.</summary>
    protected virtual void OnCommitting(in Proposal proposal)
    {
    }

    /// <summary>An active learner has answered one of these pings.</summary>
    protected virtual void OnPong(PingLog pings)
    {
    }

    protected void Ping(LearnerHandler learner) => Pinger.Ping(learner, Proposals.Last, Now);

    protected void PingLeaseChannel(LearnerHandler learner) => Pinger.PingLeaseChannel(learner, Proposals.Last, Now);

    protected void PingBoth(LearnerHandler learner)
    {
        Ping(learner);
        PingLeaseChannel(learner);
    }

    protected void AskForPromise(LearnerHandler learner)
    {
        learner.OnAsked(Lease is null ? 0 : Ensemble.NextLeaseOffer());
        var info = new LeaderInfo(Ensemble.Keeper.Table, IsEstablished, !Ensemble.Digests.IsTreeWrong)
        {
            HasExtensions = Features is not null,
            LeaseOffer = learner.LeaseOffer,
            OffersInheritance = true,
        };
        Ensemble.Peers.Send(learner.Link, PacketType.LeaderInfo, Zxid.OfEpoch(Epoch), info.Write());
    }

    /// <summary>Sends the learner what was committed meanwhile, and the open proposals. From then on, it is sent everything.</summary>
    protected void Activate(LearnerHandler learner)
    {
        if (learner.ConfigVersion < Ensemble.Config.Version)
        {
            Refuse(learner, "the ensemble was reconfigured while that server was synchronizing, so it must reconnect");
            return;
        }

        if (Features is not null)
            OnJoined(new FeaturesRow(learner.Server, (int)learner.Features));
        SendFeatures(learner);
        SendInheritance(learner);
        learner.Activate(Now);
        Ensemble.Notice(NoticeKind.LearnerInSync, learner.Server,
            $"its last zxid was {learner.LastZxid}, and it was sent the changes up to {learner.Sent}");
        learner.RestartTimeout(Now, Ensemble);
        Ensemble.Peers.Send(learner.Link, PacketType.UpToDate, new Zxid(-1), PingData.Of(Term));
        if (Lease is not null)
            PingBoth(learner);
        Sync.SendLog(learner, asInforms: learner.IsObserver);
        if (learner.Link.Closed)
            return;
        foreach (var proposal in Proposals.All)
        {
            if (proposal.Zxid > learner.Sent && (!learner.IsObserver || proposal.Zxid <= Proposals.Committed))
                SendOutstanding(learner, proposal);
        }
    }

    /// <summary>Sends the active learners all commits after this one.</summary>
    protected void SendCommits(Zxid after)
    {
        foreach (var proposal in Proposals)
        {
            if (proposal.Zxid > Proposals.Committed)
                break;
            if (proposal.Zxid <= after)
                continue;
            OnCommitting(proposal);
            if (Ensemble.Members.MayChange && Ensemble.IsReconfig(proposal.Txn.Span))
                SendActivation(proposal);
            else
                SendCommit(proposal);
            CountBacklogs(proposal);
        }
    }

    protected void RefuseLate()
    {
        foreach (var late in Learners.FindAll(IsLate))
            Refuse(late, "timed out waiting for a packet from it");
    }

    /// <summary>Closes the connection of a learner, and logs the reason.</summary>
    public void Refuse(LearnerHandler learner, string why)
    {
        Ensemble.Notices.Add(learner.Refused(why));
        Drop(learner);
    }

    // What waits for the learner is discarded, because it catches up from the disk when it returns.
    private void Drop(LearnerHandler learner)
    {
        if (learner.Backlog.Bytes > 0)
            Ensemble.Peers.Abort(learner.Link);
        learner.Close(Ensemble.Peers);
        Set.Remove(learner);
    }

    // A learner that awaits a snapshot is not late: it waits for this server.
    private bool IsLate(LearnerHandler learner) => learner.LeaseChannel?.Pings.Lag(Now) >= Ensemble.SyncTime
        || (Now >= learner.Deadline && learner.State != HandlerState.AwaitingSnapshot);

    // The quorum that has acknowledged the transaction has no backlog, so this never ends the epoch.
    private void CountBacklogs(in Proposal committed)
    {
        foreach (var learner in Learners)
        {
            var lacksIt = learner.State == HandlerState.Active && learner.Acked < committed.Zxid;
            if (lacksIt && learner.Backlog.Add(committed, learner.Pings))
                Ping(learner);
        }

        var isOverLimit = BacklogBytes is > 0 and var total && total > Ensemble.BacklogLimit();
        if (isOverLimit && Learners.MaxBy(learner => learner.Backlog.Bytes) is { } slowest)
        {
            Refuse(slowest,
                $"its network or disk cannot keep up: {slowest.Backlog.Bytes >> 20} MB of committed transactions are "
                + "queued in memory. Sending very many watch events can also delay a server. "
                + "That server will reconnect and catch up from this server's disk");
        }
    }

    // Each connection begins as a learner of its own, until its first packet shows whose second one it is.
    private bool OnLeaseLink(LearnerHandler unknown, scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var (server, offer) = (reader.ReadLong(), reader.ReadLong());
        if (reader.Malformed)
            return false;
        var owner = new Zxid(packet.Zxid).Epoch == Epoch ? Set.FindOther(unknown, server) : null;
        if (unknown.Link.CheckServerId(server) is { } fault)
        {
            Refuse(unknown, fault);
        }
        else if (owner?.TryAttach(unknown.Link, offer) == true)
        {
            Set.Remove(unknown);
            PingLeaseChannel(owner);
        }
        else
        {
            Drop(unknown);   // the first connection has ended meanwhile
        }

        return true;
    }

    private void SendFeatures(LearnerHandler learner)
    {
        if (learner.HasExtensions)
            Ensemble.Peers.Send(learner.Link, PacketType.Features, default, Features!.EncodeAll());
    }

    // Before its promise, a learner reports its own features. Later it reports those of its observers.
    private bool OnFeatures(LearnerHandler learner, ReadOnlySpan<byte> data)
    {
        var reader = new JuteReader(data);
        var row = FeaturesRow.Read(ref reader);
        if (reader.Malformed || Features is null)
            return false;
        if (learner.State == HandlerState.Asked)
            learner.OnFeatures((KeeperFeatures)row.Features);
        else
            OnJoined(row);
        return true;
    }

    private void SendInheritance(LearnerHandler learner)
    {
        if (learner.UnconfirmedInheritance++ is not null)
            Ensemble.Peers.Send(
                learner.Link, PacketType.InheritAcls, default, Encoding.UTF8.GetBytes($"{InheritAcls}"));
    }

    // Before its promise, a learner asks for the values. Later it confirms each.
    private static bool OnInheritance(LearnerHandler learner)
    {
        learner.UnconfirmedInheritance = learner.State == HandlerState.Asked ? 0 : learner.UnconfirmedInheritance - 1;
        return learner.UnconfirmedInheritance >= 0;
    }

    private void SendOutstanding(LearnerHandler learner, in Proposal proposal)
    {
        var peers = Ensemble.Peers;
        peers.Send(learner.Link, learner.IsObserver ? PacketType.Inform : PacketType.Proposal, proposal.Zxid, proposal.Txn.Span);
        if (!learner.IsObserver && proposal.Zxid <= Proposals.Committed)
            peers.Send(learner.Link, PacketType.Commit, proposal.Zxid);
    }

    private void SendCommit(in Proposal proposal)
    {
        var peers = Ensemble.Peers;
        PacketBytes? commit = null;
        PacketBytes? inform = null;
        foreach (var learner in Learners)
        {
            if (learner.State != HandlerState.Active)
                continue;
            if (learner.IsObserver)
                peers.Send(learner.Link, inform ??= peers.Write(PacketType.Inform, proposal.Zxid, proposal.Txn.Span));
            else
                peers.Send(learner.Link, commit ??= peers.Write(PacketType.Commit, proposal.Zxid));
        }
    }

    private void SendActivation(in Proposal proposal)
    {
        var data = LargeArray.Zeroed<byte>(sizeof(long) + proposal.Txn.Length);
        BinaryPrimitives.WriteInt64BigEndian(data, LeaderAfterChange);
        proposal.Txn.Span.CopyTo(data.AsSpan(sizeof(long)));
        foreach (var learner in Learners)
        {
            if (learner is { State: HandlerState.Active, IsObserver: true })
                Ensemble.Peers.Send(learner.Link, PacketType.InformAndActivate, proposal.Zxid, data);
            else if (learner.State == HandlerState.Active)
                Ensemble.Peers.Send(learner.Link, PacketType.CommitAndActivate, proposal.Zxid, data.AsSpan(0, sizeof(long)));
        }
    }

    private bool OnIntroduction(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        if ((learner.Introduce(packet, Ensemble) ?? learner.Link.CheckServerId(learner.Server)) is { } fault)
        {
            Refuse(learner, fault);
            return true;
        }

        if (Set.FindOther(learner, learner.Server) is { } older)
            Refuse(older,
                "a newer connection has the same server id. Either it has reconnected, or another server has its id");
        OnIntroduced(learner, new Zxid(packet.Zxid));
        return true;
    }

    private bool OnAck(LearnerHandler learner, Zxid zxid)
    {
        if (learner.State == HandlerState.Syncing)
        {
            // Acknowledgements of transactions may arrive before that of the epoch, which includes them.
            if (zxid != Zxid.OfEpoch(Epoch))
                return true;
            learner.OnSynced();
            OnInSync(learner);
            return true;
        }

        // The learner acknowledges UPTODATE with the epoch, a second time. Until then it may acknowledge what it was sent before.
        if (!learner.IsLive || (zxid > Proposals.Last && zxid != Zxid.OfEpoch(Epoch)))
            return false;
        if (learner.State == HandlerState.Active && !zxid.IsEpochStart && zxid > learner.Acked)
        {
            learner.OnAcked(zxid);
            if (learner.TakeTimeToAck(Now) is { } took)
                Ensemble.Peers.Stats.OnAcknowledged(learner.Server, took);
            OnAcked();
        }

        return true;
    }

    private bool OnPong(LearnerHandler learner, PingLog pings, scoped in QuorumPacket packet)
    {
        if (learner.State != HandlerState.Active)
            return requests.OnTouched(learner, packet.Data.Span);
        var sessions = packet.Data.Span;
        var hasNewLease = Pinger.OnAnswer(learner, pings, ref sessions, Now);
        learner.Backlog.RemoveReceived(learner.Acked, learner.Pings);
        OnPong(pings);
        if (hasNewLease)
            PingBoth(learner);
        return requests.OnTouched(learner, sessions);
    }
}
