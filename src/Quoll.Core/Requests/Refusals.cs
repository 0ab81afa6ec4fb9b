using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>Decides which changes this server refuses by itself. The leader receives all others.</summary>
internal sealed class Refusals(Database database, AccessControl access, ServingState state)
{
    /// <summary>There is no leader, so that syncs are refused, too.</summary>
    public bool IsReadOnly => state.IsReadOnly;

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
        state.Route is not { } route ? ErrorCode.NotReadOnly
        : session.IsLocal && !database.Options.UpgradesLocalSessions && EphemeralChange.IsOne(op, body) ? ErrorCode.EphemeralOnLocalSession
        : !state.DiskHasFreeSpace && op != OpCode.CloseSession ? ErrorCode.SystemError
        : op == OpCode.Reconfig ? route.Reconfig.RefusalOf(body, database, access, session.Client?.Identities ?? [])
        : ErrorCode.Ok;
}
