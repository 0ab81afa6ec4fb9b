using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// A move is the transaction by which a leader records that a session was resumed. It is an error, so it changes
/// nothing, also on Apache's servers.
/// </summary>
internal static class Moves
{
    public static bool IsOne(in TxnHeader txn) => txn is { Type: (int)OpCode.Error, Cxid: ReservedXid.Move };

    /// <summary>A move without a session marks a run without other voters as one that must not be undone.</summary>
    public static bool IsLoneRunMark(in TxnHeader txn) => IsOne(txn) && txn.ClientId == 0;

    /// <summary>False also for a second createSession, by which a leader records a session's longer timeout.</summary>
    public static bool IsNewSession(in TxnHeader txn) =>
        txn is { Type: (int)OpCode.CreateSession, Cxid: not ReservedXid.Move };
}
