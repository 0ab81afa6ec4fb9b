using Quoll.Core.Clients;
using Quoll.Core.Connections;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Forwarding;

/// <summary>
/// On a learner: relays requests and answers between the leader and this server's clients and observers. The leader sees them all as one
/// learner's.
/// </summary>
internal sealed class LearnerRelay(Func<ClientService> service, PeerLane peers) : ILearnerRequests, ILeaderReplies
{
    private readonly LaneBuffer _touched = new();

    private ClientService Service => service();

    // Observers send requests, and the leader answers, only while this server serves.
    private LearnerRoute Route => (LearnerRoute)Service.State.Route!;

    public bool OnRequest(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var header = ForwardedHeader.Read(ref reader);
        if (reader.Malformed)
            return false;
        var session = Service.Sessions.Shared.Find(header.SessionId);
        if ((OpCode)header.Type == OpCode.Sync)
        {
            Route.RelaySync(learner, packet);
        }
        else if (session?.Owner is { } owner && owner != learner)
        {
            Route.RelayRefusable(header);
        }
        else if (LacksExtensions(learner) && MultiRequest.UsesExtensions((OpCode)header.Type, reader.Rest))
        {
            Route.RelayMalformed(header);
        }
        else
        {
            if ((OpCode)header.Type == OpCode.CreateSession && reader.ReadInt() is var timeout && session is null)
                OnCreating(learner, Service.Sessions.Shared.Add(header.SessionId, timeout));
            Route.Relay(packet);
        }

        return !reader.Malformed;
    }

    public bool OnRevalidate(LearnerHandler learner, scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var asked = SessionTimeout.Read(ref reader);
        if (reader.Malformed)
            return false;

        // Closing the old connection sends its held changes to the leader before this question. Requests that still arrive from there are
        // refused.
        if (Service.Track(asked.SessionId, asked.Timeout) is { } session)
            Take(session, learner);
        Route.RelayRevalidation(learner, packet, asked);
        return true;
    }

    public bool OnTouched(LearnerHandler learner, ReadOnlySpan<byte> sessions) =>
        LearnerRequests.Touch(learner, sessions, Service);

    public void OnRevalidated(scoped in QuorumPacket packet)
    {
        var reader = new JuteReader(packet.Data.Span);
        var (id, lives, isSuperseded) = RevalidationAnswer.Read(ref reader);
        if (reader.Malformed || Route.TakeRevalidated(id) is not { } asked)
            return;
        if (asked.Client is { } client)
        {
            if (isSuperseded)
                Service.Disconnect(client, CloseReason.SessionMoved);
            else
                Service.OnRevalidated(client, id, asked.Timeout, lives ? Route.Committed : null);
            return;
        }

        // The leader cannot tell this server and its observers apart.
        new RevalidationAnswer(id, lives, isSuperseded || Route.Asks(id)).SendTo(asked.Observer!, peers);
        if (!lives)
            return;
        var session = Service.Sessions.Shared.Find(id) ?? Service.Sessions.Shared.Add(id, asked.Timeout);
        session.Timeout = asked.Timeout;
        Service.Expiry.TouchAt(asked.Observer!, session);

        // Unless another client has reconnected with the session since: then the session is that client's.
        if (!Route.Asks(id))
            Take(session, asked.Observer!);
    }

    public void OnSync()
    {
        Service.ApplyCommitted();
        if (!Route.TryTakeSync(out var sync))
            return;
        if (sync.Client is { } client)
            Service.Pipeline.OnSync(Route.Committed, client);
        else
            peers.Send(sync.Observer!.Link, PacketType.Sync, default);   // after all commits sent before
    }

    // The leader repeats this each tick, and stops when the others cannot write either.
    public void OnOthersHaveSpace()
    {
        if (Service.Database.Options is { LetsSessionsExpireWhenFull: true } options)
            Service.State.RefusesSessionsUntil = Service.State.Clock.Real + (2L * options.TickTime);
        Service.Dismissals.ShedRefusedWriters();
    }

    public ReadOnlySpan<byte> TakeTouched()
    {
        _touched.Clear();
        Service.Expiry.RenewUnread();
        foreach (var session in ((TouchedSessions)Service.Sessions.Shared).TakeTouched())
            _touched.WriteRecord(new SessionTimeout(session.Id, session.Timeout));
        return _touched.Written;
    }

    // The leader takes them from this server, but the observer could not answer its client from the transaction.
    private bool LacksExtensions(LearnerHandler observer) =>
        Service.Database.Features is not null && !observer.HasExtensions;

    private void OnCreating(LearnerHandler learner, Session session)
    {
        session.Owner = learner;
        Service.Expiry.TouchAt(learner, session);
    }

    private void Take(Session session, LearnerHandler learner)
    {
        if (session.Client is { } old)
            Service.DisconnectReplaced(old);
        session.Owner = learner;
    }
}
