using Quoll.Core.Election;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Roles;

/// <summary>This server as a member of an ensemble: passes each event to the role that it concerns.</summary>
internal sealed class Participant(RoleChanges roles, Replica replica, Outbox outbox)
{
    private readonly EmptyMembers _empty = new(roles.Ensemble.Self, roles.Ensemble.Members);

    public LeaderReport? Report => roles.Leader is { Phase: LeaderPhase.Broadcasting } leader
        ? LeaderReport.Of(leader, replica.Leading?.Syncs!.Count ?? 0, roles.Now)
        : null;

    public RoleChanges Roles => roles;

    /// <summary>True if this voter has no data and no leader, and all other members have shown the same.</summary>
    public bool IsEnsembleEmpty =>
        roles is { State: ServerState.Looking, Ensemble: { Eligibility.IsLost: true, Votes: true } }
        && _empty.AreAllOthers;

    private bool MaySoonLead =>
        roles is { Learner: null, Phase: not RolePhase.Resting } && roles.Leader?.Ended?.Cause != EndCause.Disk;

    public void Advance(Instant now)
    {
        roles.Advance(now);

        // A leader without other voters receives no packet after which it would answer its syncs.
        replica.Leading?.Syncs!.Answer();
    }

    public void OnNotification(long from, ReadOnlySpan<byte> bytes)
    {
        if (Notification.TryRead(bytes, out var notification))
        {
            var ensemble = roles.Ensemble;
            ensemble.Pauses.OnReceived(from, ensemble.Awake, LeaderWatch.TimesAlone * ensemble.LeaderTimeout);
            ensemble.CompareConfig(from, Notification.ConfigIn(bytes));
            roles.OnConfigReceived(from);
            roles.OnVoteReceived(from);
            _empty.OnNotification(from, notification);
            roles.Watch.Conflicts.OnVote(from, EmptyMembers.IsEmpty(notification));
            roles.Election.OnNotification(from, notification);
            roles.Learner?.Watch.OnReport(from, notification.Hears(roles.Watched));
            roles.Learner?.Advance(roles.Now);
        }
        else
        {
            roles.Ensemble.Notice(NoticeKind.NotificationDropped, from,
                $"an invalid election message of {bytes.Length} bytes");
        }

        roles.UpdateRole();
    }

    public void OnDatagram(ReadOnlySpan<byte> bytes, object sender)
    {
        roles.Election.OnDatagram(bytes, sender);
        roles.UpdateRole();
    }

    public IEnumerable<long> ElectionPeers => roles.Ensemble.ElectionPeers;

    public void OnReachable(long server, bool reachable)
    {
        if (!reachable)
            roles.Ensemble.Pauses.OnDisconnected(server);
        roles.Ensemble.OnReachable(server, reachable);
        roles.Election.OnReachable(server, reachable);
        roles.UpdateRole();
    }

    /// <summary>A server has connected to the quorum port, and waits until a leader is elected; or to the port for observers.</summary>
    public Link OnLink(object? host, bool forObservers)
    {
        var link = new Link(host);
        LearnerMaster? master = forObservers ? roles.Observers : roles.Leader is { Ended: null } ? roles.Leader : null;
        if (master is not null)
            master.OnLink(link);
        else if (MaySoonLead && !forObservers)
            roles.AddEarly(link);
        else
            outbox.Peers.Close(link);
        return link;
    }

    public void OnLinkUp(Link link) => roles.Learner?.OnLinkUp(link);

    public void OnLinkDown(Link link) => roles.OnLinkDown(link);

    /// <summary>Parses a link's bytes as far as possible; returns how many were consumed.</summary>
    public int OnBytes(Link link, ReadOnlySpan<byte> bytes) => roles.Reader.OnBytes(link, bytes);

    public void OnSynced(Zxid zxid)
    {
        roles.Leader?.OnSynced(zxid);
        replica.Leading?.Syncs!.Answer();
        roles.Learner?.OnSynced(zxid);
        replica.ApplyCommitted();
        roles.UpdateRole();
    }

    public void OnDiskRoom(bool hasFreeSpace)
    {
        roles.Ensemble.DiskHasFreeSpace = hasFreeSpace;
        roles.UpdateRole();
    }

    /// <summary>A learner has received more of a part of the history.</summary>
    public void OnSending(Link link) => roles.Master?.OnSending(link);

    public void OnEpochSaved()
    {
        roles.Ensemble.Epochs.OnSaved();
        roles.Leader?.OnEpochSaved();
        roles.Learner?.OnEpochSaved();
        roles.UpdateRole();
    }

    public void OnFileRefused()
    {
        roles.Leader?.OnFileRefused();
        roles.UpdateRole();
    }

    public void OnHistoryMissing(in PeerEffect part)
    {
        if (part.Kind != PeerEffectKind.SendSnapshot)
        {
            roles.Ensemble.History.ForgetUpTo(part.To);
        }
        else if (replica.NewestSnapshot == part.From)
        {
            replica.NewestSnapshot = null;
            roles.Master?.OnSnapshotMissing(part.From);
        }

        roles.UpdateRole();
    }

    public void OnHistoryAdopted()
    {
        if (roles.Learner is { Phase: LearnerPhase.SavingHistory, Ended: null })
            roles.Learner.OnHistoryAdopted();
        roles.UpdateRole();
    }

    public void OnSnapshotSaved(Zxid zxid) => roles.OnSnapshotSaved(zxid);

    public void OnReloaded(RecoveredState state) => roles.OnReloaded(state);
}
