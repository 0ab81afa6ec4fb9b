using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>Decides when a learner reports its clients' sessions to Apache's server without a ping.</summary>
/// <remarks>
/// Apache's master pings twice in a tick, but its pings wait behind the transactions that a busy learner has not read
/// yet. It accepts a report at any time. A Quoll leader must get none unasked from a voter, because it counts the
/// answers to its pings to confirm syncs.
/// </remarks>
internal sealed class SessionReports(Ensemble ensemble)
{
    // Apache's leader answers a REVALIDATE with the zxid of the question, and Quoll's with -1.
    private static readonly Zxid ProbeZxid = new(-2);
    private Instant? _reportedAt;   // null while the master may be counting answers

    /// <summary>
    /// Quoll 0.1.0 introduces itself exactly as Apache's server does. To tell them apart, a follower asks about session
    /// 0, which never exists.
    /// </summary>
    public void Begin(Link link, bool observes, Instant now)
    {
        if (observes)
        {
            _reportedAt = now;
            return;
        }

        var question = new LaneBuffer();
        question.WriteRecord(new SessionTimeout(0, 0));
        ensemble.Peers.Send(link, PacketType.Revalidate, ProbeZxid, question.Written);
    }

    /// <summary>Returns false for all packets but the answer about session 0.</summary>
    public bool TryTakeAnswer(scoped in QuorumPacket packet, Instant now)
    {
        if ((PacketType)packet.Type != PacketType.Revalidate || new JuteReader(packet.Data.Span).ReadLong() != 0)
            return false;
        if (packet.Zxid == ProbeZxid.Value)
            _reportedAt = now;
        return true;
    }

    public bool IsOverdue(Instant now) => _reportedAt is { } last && now - last >= ensemble.TickTime * 3L / 4;

    public void OnReported(Instant now)
    {
        if (_reportedAt is not null)
            _reportedAt = now;
    }
}
