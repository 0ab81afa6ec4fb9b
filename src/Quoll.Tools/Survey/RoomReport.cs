using Quoll.Core;

namespace Quoll.Tools.Survey;

/// <summary>The memory that a server's connections take, and its room for more of them.</summary>
/// <param name="Plain">Its connections without TLS.</param>
/// <param name="TlsBytes">The memory of its other connections.</param>
/// <param name="FreeSlots">The further connections that <c>maxCnxns</c> allows; null without that limit.</param>
/// <param name="FreePlain">The further connections without TLS that fit into its memory.</param>
/// <param name="FreeTlsBytes">Its memory for further connections with TLS.</param>
internal sealed record RoomReport(long Plain, long TlsBytes, long? FreeSlots, long FreePlain, long FreeTlsBytes)
{
    public static RoomReport Of(MemoryAccount memory, int connections, int maxCnxns) => new(
        memory.PlainConnections, memory.TlsBytes, maxCnxns > 0 ? Math.Max(maxCnxns - connections, 0) : null,
        memory.RoomForPlain, Math.Max(-memory.ExcessOf(MemoryPart.Connections), 0));
}
