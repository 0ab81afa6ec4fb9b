using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Tree;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Forwarding;

/// <summary>The route on the leader: checks a change against the tree as it will be, and proposes it.</summary>
internal sealed class LeaderRoute : IChangeRoute
{
    private readonly Leader _leader;
    private readonly PendingChanges _pending;
    private readonly Prep _prep;
    private readonly SequencePrep _sequences;

    public LeaderRoute(Database database, Leader leader, AccessControl access, Outbox outbox)
    {
        _leader = leader;
        _pending = new PendingChanges(database.Tree, database.Options);
        Reconfig = new ReconfigPrep(leader.Members, database.Options, leader.HasQuorumOf);
        _prep = new Prep(database, access, _pending, outbox.Notices)
        {
            Reconfig = Reconfig,
            Work = outbox.Clients.Work,
        };
        _sequences = new SequencePrep(database, _pending);
        Syncs = leader.IsAlone ? null : new LeaderSyncs(leader);
    }

    public ReconfigPrep Reconfig { get; }

    /// <summary>Syncs that wait for a quorum; null on a standalone server.</summary>
    public LeaderSyncs? Syncs { get; }

    /// <summary>Called when a sync is confirmed. The client is answered once the transaction is applied.</summary>
    public required Action<Zxid, Client> OnSynced { get; init; }

    public required SessionMoves Moves { get; init; }

    /// <summary>Null unless this is a member of an ensemble that runs without other voters.</summary>
    public LoneRunMark? LoneRun { get; init; }

    public Leader Leader => _leader;

    /// <summary>The transaction that was proposed last.</summary>
    public Zxid Newest => _leader.Proposals.Last;

    public long Bytes => _leader.Proposals.Bytes;

    public long Change(in ClientRequest change, long wallClock) =>
        Change(change.Op, change.Body, change.Client.SessionId, change.Identities, change.Xid, wallClock);

    public long Change(OpCode op, ReadOnlySpan<byte> body, long session, ProvedIdentity[] identities, int xid, long wallClock) =>
        Propose(_prep.Prepare(op, body, Context(session, xid, identities, wallClock), out _));

    public long CreateSession(Session session, long wallClock) =>
        Propose(_prep.PrepareCreateSession(session.Timeout, Context(session.Id, 0, [], wallClock)));

    /// <summary>Records a session's longest timeout. A second createSession does that on all kinds of server.</summary>
    public void LogTimeout(Session session, long wallClock) => Propose(
        _prep.PrepareCreateSession(session.LongestTimeout, Context(session.Id, ReservedXid.Move, [], wallClock)));

    public long CloseSession(Session session, int xid, long wallClock)
    {
        session.Closing = true;
        LoneRun?.BeforeClose(session.Id);
        return Propose(_prep.PrepareCloseSession(Context(session.Id, xid, [], wallClock)));
    }

    /// <summary>Proposes an error for a refused request of another server, which waits for a transaction.</summary>
    public void Refuse(ErrorCode error, long session, int xid, long wallClock) =>
        Propose(_prep.PrepareError(error, Context(session, xid, [], wallClock)));

    /// <summary>Deletes a container or TTL node if it is still empty.</summary>
    public long DeleteContainer(ReadOnlySpan<byte> path, long wallClock)
    {
        var bytes = new System.Buffers.ArrayBufferWriter<byte>();
        var writer = new JuteWriter(bytes);
        writer.Write(new PathRequest(path));
        writer.Commit();
        return Propose(_prep.Prepare(OpCode.DeleteContainer, bytes.WrittenSpan, Context(0, 0, [], wallClock), out _));
    }

    /// <summary>Raises the number of a znode's next sequential child. Afterwards, <see cref="Newest"/> includes the change.</summary>
    public ErrorCode RaiseSequence(string parent, int next, long wallClock)
    {
        var error = _sequences.Prepare(parent, next, Context(0, 0, [], wallClock), out var txn);
        if (!txn.IsEmpty)
            Propose(txn);
        return error;
    }

    public bool TrySync(Client client, int xid, ReadOnlySpan<byte> body)
    {
        if (Syncs is null || !LearnerRoute.IsSync(body))
            return false;
        Await(Syncs, client);
        return true;
    }

    public bool TryRevalidate(Client client, long sessionId, int timeout) =>
        Moves.TryResume(client, sessionId, timeout);

    public void OnApplied(long zxid) => _pending.OnApplied(zxid);

    // A separate method, so that a standalone server allocates no closure.
    private void Await(LeaderSyncs syncs, Client client) => syncs.Add(after => OnSynced(after, client));

    private WriteContext Context(long session, int xid, ProvedIdentity[] identities, long wallClock) =>
        new(session, xid, identities, _leader.NextZxid.Value, wallClock);

    private long Propose(ReadOnlySpan<byte> txn)
    {
        var zxid = _leader.NextZxid;
        _leader.Propose(zxid, txn);
        return zxid.Value;
    }
}
