using System.Numerics;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>A revocation list or an OCSP response whose signature is correct.</summary>
/// <param name="Issued">The time at which the CA made the statement.</param>
/// <param name="Until">The time by which the CA makes the next one.</param>
/// <param name="Revoked">The serial numbers of the revoked certificates.</param>
internal sealed record RevocationAnswer(DateTimeOffset Issued, DateTimeOffset Until, HashSet<BigInteger> Revoked)
{
    /// <summary>The clocks of server and CA may differ by this much, as in Java.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(15);

    public static BigInteger SerialOf(X509Certificate2 certificate) => new(certificate.SerialNumberBytes.Span, isBigEndian: true);

    public bool IsValidAt(DateTimeOffset now) => Issued <= now + Skew && now - Skew <= Until;
}
