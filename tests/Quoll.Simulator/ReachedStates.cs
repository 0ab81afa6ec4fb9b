using Quoll.Core;
using Quoll.Core.Clients;
using Quoll.Core.Requests;

namespace Quoll.Simulator;

/// <summary>The states that one server has reached. The checks prove nothing about a state that never occurs.</summary>
internal sealed class ReachedStates
{
    private readonly HashSet<Enum> _states = [];

    /// <summary>
    /// The nightly runs need not reach these. They need a client that breaks the protocol, a setting that no run has,
    /// or a rare shortage of memory. Their counts still show which rules never apply.
    /// </summary>
    public static IReadOnlyList<Enum> Optional { get; } =
    [
        CloseReason.NoSession, CloseReason.MalformedRequest, CloseReason.UnknownOperation, CloseReason.RequestTooLong,
        CloseReason.LoginFailed, CloseReason.UserRevoked, CloseReason.Throttled, CloseReason.SessionsFull,
        CloseReason.ConnectionsFull, CloseReason.ShedForMemory, CloseReason.TooManyWatches,
        CloseReason.RepliesOverLimit, CloseReason.NoMemoryForReplies,
        CloseReason.UnfinishedRequest, CloseReason.NoMemoryForRequest, CloseReason.HalfClosed,
        CloseReason.StalledReader, CloseReason.Abandoned,
    ];

    /// <summary>The states that are counted. The reasons of the real server's sockets cannot occur here.</summary>
    public static IReadOnlyList<Enum> All { get; } =
    [
        .. Enum.GetValues<ServingMode>(),
        .. Enum.GetValues<EndCause>(),
        .. Enum.GetValues<WaitReason>().Except([WaitReason.None]),
        .. Enum.GetValues<Fallback>(),
        .. Enum.GetValues<CloseReason>().Where(reason => reason < CloseReason.TooManyConnections),
    ];

    public void OnNotice(Notice notice)
    {
        if (notice.Kind == NoticeKind.RoleEnded)
            _states.Add(notice.Cause);
        if (notice.Reason is { } reason)
            _states.Add(reason);
    }

    /// <summary>Keeps what a peer has counted, because the next process counts from zero.</summary>
    public void OnProcessEnded(QuorumPeer? peer) => _states.UnionWith(CountedBy(peer));

    /// <summary>Returns the states so far, with those of the running peer.</summary>
    public IEnumerable<Enum> Including(QuorumPeer? peer) => _states.Union(CountedBy(peer));

    // Waited also covers the requests that QuorumPeer.Admit leaves in their sockets.
    private static IEnumerable<Enum> CountedBy(QuorumPeer? peer) => peer is null
        ? []
        : NonZero<ServingMode>(peer.Serving.Entered)
            .Concat(NonZero<WaitReason>(peer.Outbox.Clients.Stats.Waited))
            .Concat(NonZero<Fallback>(peer.Outbox.Clients.Stats.Fallbacks));

    private static IEnumerable<Enum> NonZero<T>(long[] counters)
        where T : struct, Enum => Enum.GetValues<T>().Where((_, index) => counters[index] > 0).Cast<Enum>();
}
