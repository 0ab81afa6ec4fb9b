using System.Net.Sockets;
using System.Security.Authentication;

namespace Quoll.Protocol;

/// <summary>Recognizes that the other side has refused a TLS connection. .NET has no exception type for that.</summary>
internal static class TlsAlert
{
    /// <summary>Returns the alert, such as <c>tlsv1 alert unknown ca</c>; null for any other failure.</summary>
    /// <remarks>With TLS 1.2, the handshake fails. With TLS 1.3, a client's first read fails.</remarks>
    public static string? In(Exception e) =>
        e is IOException or AuthenticationException
        && e.GetBaseException() is not (IOException or SocketException or AuthenticationException) and var cause
            ? cause.Message[(cause.Message.LastIndexOf(':') + 1)..].Trim().TrimEnd('.')
            : null;
}
