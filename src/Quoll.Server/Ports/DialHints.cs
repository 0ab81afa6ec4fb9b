using System.Net;

namespace Quoll.Server.Ports;

/// <summary>Knowledge of a server's address that may be newer than the answer of a name server.</summary>
/// <param name="Preferred">The address to try before the names; null if none is known.</param>
/// <param name="Taken">The addresses at which other servers listen on the same port.</param>
/// <param name="Outdated">Is cancelled when a new address becomes known, which ends the attempt to connect.</param>
internal sealed record DialHints(IPAddress? Preferred, IReadOnlyList<IPAddress> Taken, CancellationToken Outdated)
{
    public static DialHints None { get; } = new(null, [], CancellationToken.None);
}
