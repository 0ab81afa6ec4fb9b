using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Forwarding;

/// <summary>A master's answer to a learner at which a client tries to resume its session.</summary>
/// <param name="SessionId">The session.</param>
/// <param name="Lives">The session has not ended.</param>
/// <param name="IsSuperseded">
/// A later attempt has taken the session. The two may share one move, so the log would not tell the learner.
/// </param>
internal readonly record struct RevalidationAnswer(long SessionId, bool Lives, bool IsSuperseded)
{
    public static RevalidationAnswer Read(ref JuteReader reader) =>
        new(reader.ReadLong(), reader.ReadBool(), !reader.AtEnd && reader.ReadBool());

    public void SendTo(LearnerHandler learner, PeerLane peers)
    {
        var data = new LaneBuffer();
        var writer = new JuteWriter(data);
        writer.WriteLong(SessionId);
        writer.WriteBool(Lives);
        if (Lives && IsSuperseded && learner.IsQuoll)
            writer.WriteBool(true);
        writer.Commit();
        peers.Send(learner.Link, PacketType.Revalidate, new Zxid(-1), data.Written);
    }
}
