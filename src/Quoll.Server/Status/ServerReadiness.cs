using Quoll.Core;

namespace Quoll.Server.Status;

/// <summary>The answer to a probe of readiness.</summary>
internal static class ServerReadiness
{
    /// <summary>Says why the server serves no clients; null if it does.</summary>
    public static string? WhyNot(QuorumPeer peer) => peer switch
    {
        { IsStopping: true } => "it is stopping",
        { Serves: false } => "it has no quorum",
        { Introspection.LacksLease: true } => "it has lost contact with the quorum",
        _ => null,
    };

    /// <summary>The same for an application whose client depends on this server alone.</summary>
    public static string? WhyNotForOwnClient(QuorumPeer peer) => WhyNot(peer)
        ?? (peer.Introspection.RefusesSessions ? "its disk is full, and the other servers have space" : null);
}
