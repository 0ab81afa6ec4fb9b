using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Roles;

/// <summary>
/// Parses the packets of other servers, and passes them to this server's role: to the leader, the learner or the server of observers.
/// </summary>
internal sealed class LinkReader(RoleChanges roles, Replica replica, Outbox outbox, PeerOptions options)
{
    private IncomingSnapshot? _incoming;

    /// <summary>The leader is about to send a snapshot.</summary>
    public void ExpectSnapshot(Zxid zxid) => _incoming = new IncomingSnapshot(new RecoveredState(options), zxid);

    /// <summary>The role that the tree was for has ended.</summary>
    public void ForgetSnapshot() => _incoming = null;

    /// <summary>Parses a link's bytes as far as possible; returns how many were consumed.</summary>
    public int OnBytes(Link link, ReadOnlySpan<byte> bytes)
    {
        var taken = 0;
        if (link.Left != bytes.Length && roles.Learner?.Link == link)
            roles.Learner.OnReceived();

        // Each link has its own share of a step, so that costly requests of one learner cannot shut out the others.
        var workLimit = outbox.Clients.Work.Visits + StepWork.Limit;
        while (!link.Closed && Accepts(link) && taken < bytes.Length)
        {
            var step = Take(link, bytes[taken..]);
            if (step == 0)
                break;
            taken += step;
            roles.UpdateRole();
            if (outbox.Clients.Work.Visits >= workLimit)
                break;
        }

        link.Left = bytes.Length - taken;
        return link.Closed ? bytes.Length : taken;
    }

    // Back pressure stops only a learner's first connection. A master always reads: ACKs lie behind requests.
    private bool Accepts(Link link) => LearnerOf(link) switch
    {
        null => roles.Master is not null,
        var learner when learner.Link == link => learner.Accepts && !outbox.Clients.IsFull,
        var learner => learner is { Phase: LearnerPhase.Active, Ended: null },
    };

    private Learner? LearnerOf(Link link) => roles.Learner is { } learner && learner.Owns(link) ? learner : null;

    private int Take(Link link, ReadOnlySpan<byte> bytes)
    {
        var learner = LearnerOf(link);
        if (learner is { Phase: LearnerPhase.ReceivingSnapshot })
            return TakeSnapshot(learner, bytes);

        var reader = new JuteReader(bytes);
        var packet = QuorumPacket.Read(ref reader);
        if (reader.Malformed)
        {
            if (Introduction.FaultIn(bytes, options.MaxTxn) is not { } fault)
                return 0;
            if (learner is not null)
                learner.End(EndCause.InvalidData, fault);
            else
                roles.Master?.OnFault(link, fault);
            return 0;
        }

        var length = bytes.Length - reader.Rest.Length;
        if (learner is not null)
        {
            learner.OnPacket(link, packet);
            roles.Observers?.OnCommitted();
        }
        else
        {
            roles.Master?.OnPacket(link, packet);
            replica.Leading?.Syncs!.Answer();
        }

        replica.ApplyCommitted();
        return length;
    }

    private int TakeSnapshot(Learner learner, ReadOnlySpan<byte> bytes)
    {
        int taken;
        try
        {
            taken = _incoming!.Take(bytes);
        }
        catch (InvalidSnapshotException e)
        {
            learner.End(EndCause.InvalidData, $"the snapshot it sent is invalid: {e.Message}");
            return 0;
        }

        if (_incoming.Complete)
        {
            replica.Replace(_incoming.State);
            _incoming = null;
            learner.OnSnapshotReceived();
            replica.State.Proposals = learner.Proposals;
        }

        return taken;
    }
}
