using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Connections;
using Quoll.Core.Requests;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Forwarding;

/// <summary>On a leader: handles the requests that learners forward.</summary>
internal sealed class LearnerRequests(Func<ClientService> service, PeerLane peers, PeerOptions options)
    : ILearnerRequests
{
    private ClientService Service => service();

    // Learners send requests only while the leader serves.
    private LeaderRoute Route => (LeaderRoute)Service.State.Route!;

    public bool OnRequest(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var header = ForwardedHeader.Read(ref reader);
        if (reader.Malformed)
            return false;

        if ((OpCode)header.Type == OpCode.Sync)
            Route.Syncs!.AddOfLearner(_ => peers.Send(learner.Link, PacketType.Sync, default));
        else if ((OpCode)header.Type == OpCode.CreateSession)
            OnCreateSession(learner, header.SessionId, reader.ReadInt());
        else
            OnChange(learner, header, reader.Rest, packet.AuthInfo);
        return true;
    }

    public bool OnRevalidate(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var asked = SessionTimeout.Read(ref reader);
        if (reader.Malformed)
            return false;
        peers.Stats.Revalidations++;
        Route.Moves.Resume(learner, asked.SessionId, asked.Timeout, answer => answer.SendTo(learner, peers));
        return true;
    }

    public bool OnTouched(LearnerHandler learner, ReadOnlySpan<byte> sessions) =>
        !Service.State.Serves || Touch(learner, sessions, Service);

    /// <summary>Renews the sessions that a learner reports as active. False if the packet is malformed.</summary>
    internal static bool Touch(LearnerHandler learner, ReadOnlySpan<byte> sessions, ClientService service)
    {
        var reader = new JuteReader(sessions);
        while (!reader.AtEnd)
        {
            var touched = SessionTimeout.Read(ref reader);
            if (reader.Malformed)
                return false;
            if (service.Track(touched.SessionId, touched.Timeout) is { } session)
                service.Expiry.TouchAt(learner, session);
        }

        return true;
    }

    private void OnCreateSession(LearnerHandler learner, long id, int timeout)
    {
        var sessions = Service.Sessions.Shared;
        var session = sessions.Find(id) ?? sessions.Add(id, timeout);
        session.Owner = learner;
        Service.Expiry.TouchAt(learner, session);
        Route.CreateSession(session);
    }

    // Every request becomes a transaction, even a refused one: the learner waits for it.
    private void OnChange(LearnerHandler learner, in ForwardedHeader header, ReadOnlySpan<byte> body, JuteVector<Id> authInfo)
    {
        var (op, session) = ((OpCode)header.Type, Service.Sessions.Shared.Find(header.SessionId));

        // Such a learner could not answer its client from the transaction.
        if (options.ClickHouseExtensions && !learner.HasExtensions && MultiRequest.UsesExtensions(op, body))
        {
            Route.Refuse(ErrorCode.MarshallingError, header.SessionId, header.Cxid);
            return;
        }

        // A local session is upgraded before it creates an ephemeral znode. If the session is unknown here all the same, it has ended, and
        // nothing would delete the znode.
        if (session is null && IsLocalElsewhere(header) && !EphemeralChange.IsOne(op, body))
        {
            Route.Change(op, body, header.SessionId, ForwardedIdentities.Read(authInfo).List, header.Cxid);
            return;
        }

        if (session is null or { Closing: true })
        {
            Route.Refuse(ErrorCode.SessionExpired, header.SessionId, header.Cxid);
            return;
        }

        if (session.Owner is not null && session.Owner != learner)
        {
            Route.Refuse(ErrorCode.SessionMoved, header.SessionId, header.Cxid);
            return;
        }

        session.Owner = learner;
        Service.Sessions.Touch(session);
        if (op == OpCode.CloseSession)
            Route.CloseSession(session, header.Cxid);
        else if (IsChange(op))
            Route.Change(op, body, header.SessionId, IdentitiesOf(session, authInfo), header.Cxid);
        else
            Route.Refuse(ErrorCode.Unimplemented, header.SessionId, header.Cxid);
    }

    // An unknown session may be local to another server. Its id then names that server.
    private bool IsLocalElsewhere(in ForwardedHeader header) =>
        options.LocalSessions && header.SessionId >>> 56 != (options.ServerId & 0xff)
        && !Service.Sessions.Ended.Contains(header.SessionId) && IsChange((OpCode)header.Type);

    private static bool IsChange(OpCode op) => op != OpCode.CloseSession && Operations.IsChange(op);

    // Nearly every change of a session has the same identities: decode them once.
    private static ProvedIdentity[] IdentitiesOf(Session session, JuteVector<Id> authInfo)
    {
        if (session.Identities is not { } known || !known.WereReadFrom(authInfo))
            session.Identities = known = ForwardedIdentities.Read(authInfo);
        return known.List;
    }
}
