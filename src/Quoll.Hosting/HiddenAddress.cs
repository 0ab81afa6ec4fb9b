using System.Net;

namespace Quoll.Hosting;

/// <summary>Decides whether a server may listen only at the address of its own name.</summary>
internal static class HiddenAddress
{
    /// <summary>
    /// True if other machines cannot reach this server at the address that its own name has here. Debian assigns a
    /// loopback address to the machine's own name. The server must then listen at all its addresses.
    /// </summary>
    /// <param name="own">The address of the server's own name.</param>
    /// <param name="others">The addresses of the others; null for one whose name is unknown.</param>
    public static bool Is(IPAddress own, IEnumerable<IPAddress?> others) =>
        IPAddress.IsLoopback(own) && others.Any(other => other is null || !IPAddress.IsLoopback(other));
}
