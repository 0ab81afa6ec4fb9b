using Quoll.Core.Clients;

namespace Quoll.Core.Requests;

/// <summary>
/// Sends the changes of this server's clients to the leader, which puts all changes in one order: over the network, or directly if this
/// server leads. Each change becomes one transaction, in the order of the calls. Only if this server leads is its zxid known at once.
/// </summary>
internal interface IChangeRoute
{
    /// <summary>This server leads, and is ending its epoch on purpose.</summary>
    bool IsHandingOver => false;

    /// <summary>New connections must wait until a transaction is on disk.</summary>
    bool DelaysHandshakes => false;

    /// <summary>Checks requests for another ensemble configuration.</summary>
    ReconfigPrep Reconfig { get; }

    /// <summary>Returns the transaction's zxid, or 0 if it is not known yet.</summary>
    long Change(in ClientRequest change);

    long CreateSession(Session session);

    /// <summary>Ends a session.</summary>
    /// <param name="session">The session.</param>
    /// <param name="xid">The xid of the client's request, or 0.</param>
    long CloseSession(Session session, int xid);

    /// <summary>Begins a sync. False if this server can answer it at once, without the leader or a quorum.</summary>
    bool TrySync(Client client, int xid, ReadOnlySpan<byte> body);

    /// <summary>
    /// Asks the leader to resume the session of a reconnecting client; the answer comes later. False if this server
    /// leads, and can answer at once.
    /// </summary>
    bool TryRevalidate(Client client, long sessionId, int timeout);

    /// <summary>A transaction was applied.</summary>
    void OnApplied(long zxid);
}
