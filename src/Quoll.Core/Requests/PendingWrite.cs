using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>A change that was requested at this server and is not applied yet.</summary>
/// <param name="Zxid">The transaction's zxid; 0 if only the leader knows it.</param>
/// <param name="Client">The client to answer, or null.</param>
/// <param name="SessionId">The session that the change belongs to.</param>
/// <param name="Op">The requested operation.</param>
/// <param name="Xid">The request's number in its session.</param>
/// <param name="Arrival">The time at which the request arrived.</param>
internal readonly record struct PendingWrite(long Zxid, Client? Client, long SessionId, OpCode Op, int Xid, Instant Arrival)
{
    /// <summary>Size of a request that was forwarded to the leader; 0 if this server leads.</summary>
    public int Bytes { get; init; }

    /// <summary>The identities that the connection had when the request arrived.</summary>
    public ProvedIdentity[] Identities { get; init; } = [];

    /// <summary>The newest transaction known here when the request was forwarded. The request's own transaction is later.</summary>
    public long After { get; init; }

    /// <summary>For a multi: see <see cref="MultiRequest.HiddenOps"/>.</summary>
    public OpCode[]? HiddenOps { get; init; }

    /// <summary>The request's record for the audit log; null if it is not recorded.</summary>
    public AuditedRequest? Audited { get; init; }

    /// <summary>
    /// True if the request became this transaction. Without a zxid, session and xid identify it: the leader returns transactions in the
    /// order of the requests, and a refused request as an error.
    /// </summary>
    public bool Became(in TxnHeader txn) => Zxid != 0
        ? Zxid == txn.Zxid
        : txn.Zxid > After && SessionId == txn.ClientId && Xid == txn.Cxid
            && ((int)LoggedAs == txn.Type || txn.Type == (int)OpCode.Error);

    private OpCode LoggedAs => Operations.IsExtension(Op) ? OpCode.Multi : Op;
}
