using System.Net;
using System.Net.Security;
using System.Security.Authentication;

namespace Quoll.Server.Config;

/// <summary>A server's settings for TLS.</summary>
internal sealed record TlsSettings
{
    /// <summary>The port that accepts only TLS clients; null if there is none. 0: any free port.</summary>
    public int? Port { get; init; }

    /// <summary>The address of <see cref="Port"/>; null for every address.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The client port accepts plain and TLS clients.</summary>
    public bool OnClientPort { get; init; }

    /// <summary>This server connects to the others with TLS.</summary>
    public bool ToPeers { get; init; }

    /// <summary>The ports for other servers accept plain and TLS connections.</summary>
    public bool FromPeersToo { get; init; }

    /// <summary>The list of revoked certificates, for clients and HTTPS; null if there is none.</summary>
    public string? RevokedFile { get; init; }

    public TlsOptions Clients { get; init; } = new("ssl.");

    public TlsOptions Peers { get; init; } = new("ssl.quorum.");

    public bool ForClients => Port is not null || OnClientPort;

    public bool ForPeers => ToPeers || FromPeersToo;
}

/// <summary>The settings of connections with clients, or of those between servers.</summary>
/// <param name="Prefix">The beginning of their keys.</param>
internal sealed record TlsOptions(string Prefix)
{
    public StoreSettings Stores { get; init; } = new(Prefix);

    public CertificateDemand Demand { get; init; }

    /// <summary>The highest version, from <c>protocol</c>; it counts only if <see cref="Versions"/> are not set.</summary>
    public SslProtocols UpTo { get; init; }

    /// <summary>The versions to use; <see cref="SslProtocols.None"/> leaves the choice to the system.</summary>
    public SslProtocols Versions { get; init; }

    /// <summary>The cipher suites to allow; empty leaves the choice to the system.</summary>
    public IReadOnlyList<TlsCipherSuite> Suites { get; init; } = [];

    /// <summary>The versions that the keys for versions allow; <see cref="SslProtocols.None"/> if the system chooses.</summary>
    public SslProtocols Allowed => Versions == SslProtocols.None ? UpTo : Versions;

    /// <summary>Those of <see cref="Allowed"/> that have a cipher suite.</summary>
    public SslProtocols Usable =>
        Suites.Count == 0 ? Allowed : Allowed & Suites.Aggregate(SslProtocols.None, (all, suite) => all | VersionOf(suite));

    /// <summary>Between servers: the certificate must name the host of the other server's line.</summary>
    public bool ChecksNames { get; init; }

    /// <summary>
    /// Also checks the names in the certificates of those who connect: a client's must name the address from which it connects.
    /// Between servers, only together with <see cref="ChecksNames"/>.
    /// </summary>
    public bool ChecksCallers { get => field && (ChecksNames || Prefix == "ssl."); init; }

    /// <summary>The value of the key <c>crl</c>.</summary>
    public bool ReadsLists { get; init; }

    /// <summary>The value of the key <c>ocsp</c>: ask a certificate's responder before its list.</summary>
    public bool PrefersOcsp { get; init; }

    /// <summary>Ask the certificate's CA whether it was revoked, by its list or by OCSP.</summary>
    public bool ChecksRevocation => ReadsLists || PrefersOcsp;

    /// <summary>The other side may be silent for this time during a handshake, in all.</summary>
    public TimeSpan HandshakeTimeout { get; init; }

    private static SslProtocols VersionOf(TlsCipherSuite suite) => IsOfTls13(suite) ? SslProtocols.Tls13 : SslProtocols.Tls12;

    private static bool IsOfTls13(TlsCipherSuite suite) => (int)suite >> 8 == 0x13;
}

/// <summary>The server's demand for a client's certificate.</summary>
internal enum CertificateDemand
{
    /// <summary>A client without a certificate is refused.</summary>
    Need,

    /// <summary>A client may do without.</summary>
    Want,

    /// <summary>As <see cref="Want"/>, and a certificate that is not trusted counts as none.</summary>
    Optional,

    /// <summary>No client is asked for one.</summary>
    None,
}
