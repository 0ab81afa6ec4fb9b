using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>Answers questions about single certificates.</summary>
internal static class CertificateFacts
{
    public const string ServerUse = "1.3.6.1.5.5.7.3.1";
    public const string ClientUse = "1.3.6.1.5.5.7.3.2";

    private const string AnyUse = "2.5.29.37.0";

    /// <summary>True if the certificate permits this use. One that lists no uses permits all.</summary>
    public static bool Permits(X509Certificate2 certificate, string use) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault()?.EnhancedKeyUsages is not { } uses
            || uses.Cast<Oid>().Any(one => one.Value == use || one.Value == AnyUse);

    /// <summary>True if the certificate permits this usage of its key. One that lists no usages permits all.</summary>
    public static bool Permits(X509Certificate2 certificate, X509KeyUsageFlags usage) =>
        certificate.Extensions.OfType<X509KeyUsageExtension>().All(extension => extension.KeyUsages.HasFlag(usage));

    /// <summary>True if the certificate is for this name or address.</summary>
    public static bool Names(X509Certificate2 certificate, string host)
    {
        try
        {
            return certificate.MatchesHostname(host);
        }
        catch (ArgumentException)
        {
            // The text is neither a name nor an address, so no certificate can be for it.
            return false;
        }
    }

    /// <summary>Lists the names and addresses for which the certificate is, for messages.</summary>
    public static string NamesOf(X509Certificate2 certificate) =>
        HostsOf(certificate).Any() ? string.Join(", ", HostsOf(certificate)) : JavaName.Of(certificate);

    /// <summary>Returns the alternative names and addresses in the certificate.</summary>
    public static IEnumerable<string> HostsOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(extension => extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(ip => ip.ToString())));

    /// <summary>
    /// Returns what builds chains to these certificates, without the system's CAs and without the network.
    /// </summary>
    public static X509Chain Chain(X509Certificate2Collection trusted, X509Certificate2Collection others, DateTimeOffset now)
    {
        var chain = new X509Chain();
        var policy = chain.ChainPolicy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(trusted);
        policy.ExtraStore.AddRange(others);
        policy.RevocationMode = X509RevocationMode.NoCheck;
        policy.DisableCertificateDownloads = true;
        policy.VerificationTime = now.LocalDateTime;
        return chain;
    }
}
