using System.Net;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Server.Tls;

namespace Quoll.Admin.Http;

/// <summary>The parts of a server about which the ports for HTTP answer, and the gate before them.</summary>
internal sealed record AdminSubject(
    Func<ServerConfig> Configuration, ServerCounters Counters, DataDirectory Directory, Func<IReadOnlyList<IPEndPoint>> Bound,
    PeerLoop Loop, Gate Gate)
{
    /// <summary>Closes the connections of clients, and lets the server start again.</summary>
    public required Action Restart { get; init; }

    public required ServerMetrics Metrics { get; init; }

    public required Certificates Certificates { get; init; }

    public RevokedFile Revoked => Certificates.Revoked;
}
