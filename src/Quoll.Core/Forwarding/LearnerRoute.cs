using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Quorum;
using Quoll.Core.Requests;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Forwarding;

/// <summary>A sync that the leader has not answered, from a client of this server or from an observer.</summary>
internal readonly record struct PendingSync(Client? Client, LearnerHandler? Observer);

/// <summary>A question to the leader whether a session is alive, for a reconnecting client of this server or for an observer.</summary>
internal readonly record struct PendingRevalidation(Client? Client, LearnerHandler? Observer, int Timeout);

/// <summary>The route on a learner: forwards requests to the leader unchanged. Their results arrive as committed transactions.</summary>
internal sealed class LearnerRoute(Learner learner, PeerLane peers, Membership members, PeerOptions options) : IChangeRoute
{
    private static readonly Zxid NoZxid = new(-1);
    private readonly LaneBuffer _data = new();
    private readonly LaneBuffer _body = new();
    private readonly LaneBuffer _identities = new();
    private readonly Queue<PendingSync> _syncs = new();
    private readonly Dictionary<long, Queue<PendingRevalidation>> _revalidations = [];

    public ReconfigPrep Reconfig { get; } = new(members, options, _ => true);

    /// <summary>The newest transaction that the leader has reported as committed.</summary>
    public Zxid Committed => learner.Proposals.Committed;

    public long Change(in ClientRequest change)
    {
        Forward(change.Client.SessionId, change.Xid, change.Op, change.Body, change.Identities);
        return 0;
    }

    public long CreateSession(Session session)
    {
        Span<byte> timeout = stackalloc byte[4];
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(timeout, session.Timeout);
        Forward(session.Id, 0, OpCode.CreateSession, timeout, []);
        return 0;
    }

    public long CloseSession(Session session, int xid)
    {
        session.Closing = true;
        Forward(session.Id, xid, OpCode.CloseSession, default, []);
        return 0;
    }

    public bool TrySync(Client client, int xid, ReadOnlySpan<byte> body)
    {
        if (!IsSync(body))
            return false;
        Forward(client.SessionId, xid, OpCode.Sync, body, client.Identities);
        _syncs.Enqueue(new PendingSync(client, null));
        return true;
    }

    /// <summary>True if a sync request is well-formed.</summary>
    internal static bool IsSync(ReadOnlySpan<byte> body)
    {
        var reader = new JuteReader(body);
        PathRequest.Read(ref reader);
        return !reader.Malformed;
    }

    public bool TryRevalidate(Client client, long sessionId, int timeout)
    {
        _data.Clear();
        _data.WriteRecord(new SessionTimeout(sessionId, timeout));
        peers.Send(learner.Link, PacketType.Revalidate, NoZxid, _data.Written);
        AwaitRevalidated(sessionId, new PendingRevalidation(client, null, timeout));
        return true;
    }

    /// <summary>Forwards an observer's request unchanged.</summary>
    public void Relay(scoped in QuorumPacket request) =>
        peers.Send(learner.Link, PacketType.Request, NoZxid, request.Data, request.AuthInfo);

    public void RelaySync(LearnerHandler observer, scoped in QuorumPacket request)
    {
        Relay(request);
        _syncs.Enqueue(new PendingSync(null, observer));
    }

    public void RelayRevalidation(LearnerHandler observer, scoped in QuorumPacket question, in SessionTimeout asked)
    {
        peers.Send(learner.Link, PacketType.Revalidate, NoZxid, question.Data);
        AwaitRevalidated(asked.SessionId, new PendingRevalidation(null, observer, asked.Timeout));
    }

    /// <summary>
    /// Replaces a request of a session that has moved elsewhere by one that every leader refuses. The leader sees this server and its
    /// observers as one learner, so it would carry out the original. The observer still waits for a transaction with this session and xid.
    /// </summary>
    public void RelayRefusable(in ForwardedHeader request)
    {
        _body.Clear();
        _body.WriteRecord(new DeleteRequest("/"u8, -1));
        Forward(request.SessionId, request.Cxid, OpCode.Delete, _body.Written, []);
    }

    /// <summary>Replaces a request by one that the leader answers with MarshallingError.</summary>
    public void RelayMalformed(in ForwardedHeader request) =>
        Forward(request.SessionId, request.Cxid, OpCode.Multi, default, []);

    /// <summary>The leader has answered whether a session is alive: returns the oldest question about it, or null.</summary>
    public PendingRevalidation? TakeRevalidated(long sessionId)
    {
        if (!_revalidations.TryGetValue(sessionId, out var waiting) || !waiting.TryDequeue(out var first))
            return null;
        if (waiting.Count == 0)
            _revalidations.Remove(sessionId);
        return first;
    }

    /// <summary>True if the leader has yet to answer whether this session is alive.</summary>
    public bool Asks(long sessionId) => _revalidations.ContainsKey(sessionId);

    /// <summary>
    /// Takes the oldest sync. The leader has answered it after committing everything proposed before it. False if there is none.
    /// </summary>
    public bool TryTakeSync(out PendingSync sync) => _syncs.TryDequeue(out sync);

    public void OnApplied(long zxid)
    {
    }

    private void AwaitRevalidated(long sessionId, in PendingRevalidation asked)
    {
        if (!_revalidations.TryGetValue(sessionId, out var waiting))
            _revalidations[sessionId] = waiting = new();
        waiting.Enqueue(asked);
    }

    private void Forward(long session, int xid, OpCode op, ReadOnlySpan<byte> body, ProvedIdentity[] identities)
    {
        _data.Clear();
        var writer = new JuteWriter(_data);
        writer.Write(new ForwardedHeader(session, xid, (int)op));
        writer.WriteRaw(body);
        writer.Commit();

        // Send an empty list, not null: Apache's leader treats null as a malformed request.
        _identities.Clear();
        foreach (var identity in identities)
            _identities.WriteRecord(
                new Id(Encoding.UTF8.GetBytes(identity.Scheme), Encoding.UTF8.GetBytes(identity.Name)));
        peers.Send(learner.Link, PacketType.Request, NoZxid, _data.Written, new JuteVector<Id>(identities.Length, _identities.Written));
    }
}
