using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.Server;

/// <summary>
/// Resolves the host names in a configuration. Many keys depend on a name, some indirectly, so failures are recorded
/// here: they tell the caller that an invalid configuration may become valid without being edited.
/// </summary>
internal static class HostLookups
{
    private static readonly AsyncLocal<Dictionary<string, SocketError>?> Failures = new();

    /// <summary>Like Java, returns the first IPv4 address if there is one. Null if the name does not resolve.</summary>
    public static IPAddress? Resolve(string host)
    {
        try
        {
            var found = NameMemory.Shared.RequireAsync(host, CancellationToken.None).GetAwaiter().GetResult();
            return Array.Find(found, at => at.AddressFamily == AddressFamily.InterNetwork) ?? found.FirstOrDefault();
        }
        catch (SocketException e)
        {
            Failures.Value?.TryAdd(host, e.SocketErrorCode);
            return null;
        }
    }

    /// <summary>Calls a function, and returns its result with the names that it could not resolve.</summary>
    public static (T Result, Dictionary<string, SocketError> Unresolved) Record<T>(Func<T> read)
    {
        Dictionary<string, SocketError> unresolved = [];
        Failures.Value = unresolved;
        try
        {
            return (read(), unresolved);
        }
        finally
        {
            Failures.Value = null;
        }
    }
}
