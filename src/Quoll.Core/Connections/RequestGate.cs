using System.Runtime.CompilerServices;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;

namespace Quoll.Core.Connections;

/// <summary>Why the server does not run a request that it has read.</summary>
internal enum Rejection
{
    None,

    /// <summary>The client has not proved an identity of an enforced scheme.</summary>
    NoIdentity,

    SessionClosing,

    /// <summary>The session was silent for its timeout, so the leader may be expiring it.</summary>
    Overdue,
}

/// <summary>
/// Decides whether a client's next request may run. The peer's own steps and the threads of <see cref="SharedReads"/>
/// both ask here, so a new condition belongs here, and must change nothing but the client.
/// </summary>
internal sealed class RequestGate(
    PeerOptions options, ClientContext context, RequestPipeline pipeline, RequestThrottle throttle,
    Authentication authentication)
{
    /// <summary>A session may always have one request of this length, so that pings and small writes go on.</summary>
    private const int SmallRequest = 2048;

    /// <summary>Further requests behind a waiting read would use up the room for those of other sessions.</summary>
    private const int MaxBehindWaitingRead = 32;

    private readonly ServingState _state = context.State;

    /// <summary>The length of the requests in progress.</summary>
    public long Bytes => pipeline.OutstandingBytes + throttle.Bytes;

    public bool IsOverLimit =>
        context.Outbox.Clients.OwesEvents || !_state.AuditHasCapacity || HasTooManyChanges || ExcessBytes > 0;

    private bool HasTooManyChanges => pipeline.ChangesUnderWay + throttle.Count > options.OutstandingLimit;

    private long ExcessBytes => Bytes - MaxBytes;

    private long MaxBytes => Math.Min(options.OutstandingBytesLimit, context.Outbox.Memory.RequestLimit);

    /// <summary>Why the request must stay in its socket, where TCP slows the client down.</summary>
    public WaitReason Admit(Client client, Instant now) => _state.Mode switch
    {
        _ when RateLimiter.Delays(client, now) => WaitReason.RateLimit,
        ServingMode.Closed => WaitReason.None,
        ServingMode.Holding or ServingMode.CatchingUp => WaitReason.Election,
        ServingMode.Draining => WaitReason.Draining,
        _ when client.IsDismissed => WaitReason.Draining,
        _ when !_state.HasLease(now) => WaitReason.Quorum,
        _ when context.Outbox.Clients.IsFull => WaitReason.Busy,
        _ => WaitOf(client),
    };

    /// <summary>The reasons that can outlast a session's timeout. Such a client does not count as silent.</summary>
    public WaitReason WaitOf(Client client) => client.State switch
    {
        ClientState.Connected when _state.Route is { DelaysHandshakes: true } => WaitReason.Disk,
        ClientState.CreatingSession => WaitReason.Login,
        ClientState.Open when client.Tickets == TicketState.Checking => WaitReason.Login,
        ClientState.Open when !_state.AuditHasCapacity => WaitReason.Audit,
        ClientState.Open when context.Outbox.Clients.OwesEvents && client.NextLength > 0 => WaitReason.Busy,
        ClientState.Open when client.Outstanding > 0 && HasTooManyChanges => WaitReason.Busy,
        ClientState.Open when ExcessBytes > AllowedExcess(client) => WaitReason.Busy,
        ClientState.Open when client.Session?.Requests is { AwaitsBudget: true, Outstanding: > MaxBehindWaitingRead } =>
            WaitReason.Budget,
        _ => WaitReason.None,
    };

    /// <summary>Checks an admitted request that is not part of a login.</summary>
    public Rejection Check(Client client, Instant now) => client.Session switch
    {
        _ when !authentication.HasEnforcedIdentity(client) => Rejection.NoIdentity,
        null or { Closing: true } => Rejection.SessionClosing,
        var session when IsOverdue(session, now) => Rejection.Overdue,
        _ => Rejection.None,
    };

    // The hundredth is for clocks that run at different speeds.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsOverdue(Session session, Instant now) =>
        now - session.ActiveAt >= session.Timeout - (session.Timeout / 100)
        && _state.Term.Lease is not null && pipeline.Sessions.Shared is TouchedSessions && !session.IsLocal;

    // Requests that are queued behind a slow reader's replies may stay for long, and must not stop other sessions.
    private long AllowedExcess(Client client) => client switch
    {
        { Outstanding: 0, NextLength: <= SmallRequest } => long.MaxValue,
        { Session.Requests.HasQueued: true } => 0,
        _ => Math.Min(pipeline.QueuedBytes, MaxBytes + options.MaxTxn),
    };
}
