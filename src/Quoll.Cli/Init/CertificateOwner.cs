using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quoll.Server.Tls;

namespace Quoll.Cli.Init;

/// <summary>The subject, host name and key usages of the certificate of a server or client.</summary>
internal sealed record CertificateOwner(string Subject, string Host, string[] Uses)
{
    // A host name can be too long for a subject. No application has a dot in its name, so none has this identity.
    public static CertificateOwner Server(int id, string host) =>
        new($"CN=server.{id}", host, [CertificateFacts.ServerUse, CertificateFacts.ClientUse]);

    // Without a DNS name, the subject would count as a host name, and could match a server that is added later.
    public static CertificateOwner Client(string name) =>
        new($"CN={name}", "client.invalid", [CertificateFacts.ClientUse]);

    /// <summary>Strict verifiers, such as Python's since 3.13, demand the key identifiers.</summary>
    public X509Extension[] Extensions(PublicKey key, X509Certificate2 issuer)
    {
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(Host, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(Host);
        return
        [
            names.Build(),
            X509BasicConstraintsExtension.CreateForEndEntity(critical: true),
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true),
            new X509EnhancedKeyUsageExtension([.. Uses.Select(use => new Oid(use))], critical: false),
            new X509SubjectKeyIdentifierExtension(key, critical: false),
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                issuer, includeKeyIdentifier: true, includeIssuerAndSerial: false),
        ];
    }
}
