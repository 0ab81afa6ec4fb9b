using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>Decides which changes this server refuses by itself. The leader receives all others.</summary>
/// <param name="database">The data, with the permissions.</param>
/// <param name="access">Checks them.</param>
/// <param name="reconfig">
/// Checks requests for another ensemble configuration; null without a leader, when all changes are refused.
/// </param>
internal sealed class Refusals(Database database, AccessControl access, ReconfigPrep? reconfig)
{
    /// <summary>That of the current role.</summary>
    public ReconfigPrep? Reconfig { get; set; } = reconfig;

    /// <summary>False while the disk is full: the server refuses changes and still answers reads.</summary>
    public bool DiskHasFreeSpace { get; set; } = true;

    /// <summary>
    /// False for requests that this server answers itself, in order with reads: refused changes, and closing a local session.
    /// </summary>
    public bool GoesToLeader(Session session, OpCode op, ReadOnlySpan<byte> body) => Operations.IsChange(op)
        && !(op == OpCode.CloseSession && session.IsLocal) && ErrorFor(session, op, body) == ErrorCode.Ok;

    /// <summary>The error for a change that was refused when it arrived. If no check fails any more, the disk was full.</summary>
    public ErrorCode Why(Session session, in ClientRequest read) =>
        ErrorFor(session, read.Op, read.Body) is var error and not ErrorCode.Ok ? error
        : read.Op == OpCode.Reconfig ? ErrorCode.NoAuth
        : ErrorCode.SystemError;

    private ErrorCode ErrorFor(Session session, OpCode op, ReadOnlySpan<byte> body) =>
        Reconfig is null ? ErrorCode.NotReadOnly
        : session.IsLocal && !database.Options.UpgradesLocalSessions && EphemeralChange.IsOne(op, body) ? ErrorCode.EphemeralOnLocalSession
        : !DiskHasFreeSpace && op != OpCode.CloseSession ? ErrorCode.SystemError
        : op == OpCode.Reconfig ? Reconfig.RefusalOf(body, database, access, session.Client?.Identities ?? [])
        : ErrorCode.Ok;
}
