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
}
