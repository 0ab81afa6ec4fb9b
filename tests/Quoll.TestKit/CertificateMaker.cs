using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.TestKit;

/// <summary>Makes certificates in memory, which are valid around a given time.</summary>
internal sealed class CertificateMaker(DateTimeOffset now)
{
    /// <summary>Returns an authority with its private key. Without an issuer it is a root.</summary>
    public X509Certificate2 Authority(string name, int days = 1000, X509Certificate2? issuer = null, X509Extension? extension = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        if (extension is not null)
            request.CertificateExtensions.Add(extension);
        return issuer is null
            ? request.CreateSelfSigned(now.AddDays(-10), now.AddDays(days))
            : Sign(request, issuer, now.AddDays(-10), now.AddDays(days)).CopyWithPrivateKey(key);
    }

    /// <summary>Returns a certificate with its private key.</summary>
    /// <param name="issuer">The authority.</param>
    /// <param name="name">The subject's name, and the name of the host.</param>
    /// <param name="from">The first day on which it is valid, counted from now.</param>
    /// <param name="to">The last day on which it is valid, counted from now.</param>
    /// <param name="use">An extended key usage, if it has one.</param>
    /// <param name="extension">One more extension.</param>
    public X509Certificate2 Issue(
        X509Certificate2 issuer, string name, int from = -1, int to = 100, string? use = null, X509Extension? extension = null)
    {
        var usage = use is null ? null : new X509EnhancedKeyUsageExtension([new Oid(use)], critical: false);
        return Issue(issuer, $"CN={name}", [name], from, to, extension, usage);
    }

    /// <summary>Returns a certificate with its private key, for any subject and any host names or addresses.</summary>
    public X509Certificate2 Issue(
        X509Certificate2 issuer, string subject, string[] hosts, int from, int to, params X509Extension?[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        // RFC 5280 demands that the names are critical in a certificate without a subject.
        if (hosts.Length > 0)
            request.CertificateExtensions.Add(names.Build(critical: subject.Length == 0));
        foreach (var extension in extensions.OfType<X509Extension>())
            request.CertificateExtensions.Add(extension);

        return Sign(request, issuer, now.AddDays(from), now.AddDays(to)).CopyWithPrivateKey(key);
    }

    public static string KeyPem(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem() + "\n";
    }

    /// <summary>Returns the certificates in PEM, in this order.</summary>
    public static string Pem(params X509Certificate2[] certificates) =>
        string.Concat(certificates.Select(certificate => certificate.ExportCertificatePem() + "\n"));

    private static X509Certificate2 Sign(
        CertificateRequest request, X509Certificate2 issuer, DateTimeOffset from, DateTimeOffset to)
    {
        using var key = issuer.GetECDsaPrivateKey()!;
        var serial = RandomNumberGenerator.GetBytes(8);
        return request.Create(issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(key), from, to, serial);
    }
}
