using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>The contents of the stores for TLS: a certificate with its key and chain, and the certificates that are trusted.</summary>
internal sealed class TlsMaterial
{
    /// <summary>The certificate of this server, or null if there is no key store.</summary>
    public SslStreamCertificateContext? Certificate { get; init; }

    /// <summary>Authorities, and single certificates that are trusted themselves. Empty if there is no trust store.</summary>
    public X509Certificate2Collection Trusted { get; init; } = [];

    /// <summary>The number of CAs that a handshake names to the client, which may choose its key by them.</summary>
    public int NamedAuthorities { get; init; }

    /// <summary>
    /// The time at which the first certificate expires. Authorities that have expired already or were renewed do not count.
    /// </summary>
    public DateTimeOffset? Expires { get; init; }

    /// <summary>Faults that the operator should know of, although the stores can be used. Each is a sentence for the log.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
