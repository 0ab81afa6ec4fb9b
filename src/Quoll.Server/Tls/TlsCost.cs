using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>
/// Estimates the bytes that TLS adds to an idle connection. Nearly all are OpenSSL's, and stay until the connection
/// ends. The measurements are in docs/internals/benchmarks.md.
/// </summary>
internal static class TlsCost
{
    /// <summary>
    /// Includes the client's own certificate. A client without one takes less, but if more of those got in, their
    /// buffers would outgrow the container when all write large values at once.
    /// </summary>
    private const int OfContextAndBuffers = 61 * 1024;

    private const int OfIdleBuffers = 15 * 1024;

    /// <summary>The framework shares no context if the cipher suites are set.</summary>
    private const int OfOwnContext = 12 * 1024;

    private const int OfAuthorityName = 1024;
    private const int OfParsedCertificate = 4 * 1024;
    private const int CopiesOfCertificate = 6;

    /// <summary>
    /// True if the program has made OpenSSL release its buffers between records, and resume no session. Connections can
    /// then share a context. An embedded server must not change its host's process, so it never has this.
    /// </summary>
    public static bool HasHook { get; set; }

    /// <summary>The part that is known before the handshake. Each connection has a copy of the CAs' names.</summary>
    public static long OfServer(ConnectionSecurity security) =>
        OfContextAndBuffers + ((long)security.Stores.Current.NamedAuthorities * OfAuthorityName)
        - (!HasHook ? 0 : security.Options.Suites.Count > 0 ? OfIdleBuffers : OfIdleBuffers + OfOwnContext);

    /// <summary>The part for the certificates that a client has sent beside its own.</summary>
    public static long OfCertificates(IEnumerable<X509Certificate2> sent) =>
        sent.Sum(certificate => OfParsedCertificate + (CopiesOfCertificate * certificate.RawDataMemory.Length));
}
