using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>An authority, and the certificates that it has issued, as PEM files.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly TempDirectory _files = new();
    private readonly X509Certificate2 _authority;
    private readonly string _chain = "";
    private int _issued;

    /// <param name="name">Its name.</param>
    /// <param name="parent">The authority that has issued its certificate; null if it did so itself.</param>
    public TestAuthority(string name = "Test CA", TestAuthority? parent = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var now = DateTimeOffset.UtcNow;
        if (parent is null)
        {
            _authority = request.CreateSelfSigned(now.AddYears(-1), now.AddYears(1));
        }
        else
        {
            using var certificate = request.Create(parent._authority, now.AddDays(-30), now.AddDays(60), RandomNumberGenerator.GetBytes(8));
            _authority = certificate.CopyWithPrivateKey(key);
            _chain = _authority.ExportCertificatePem();
        }

        File.WriteAllText(Trust, _authority.ExportCertificatePem());
    }

    /// <summary>The file with the authority's own certificate.</summary>
    public string Trust => _files.File("ca.pem");

    /// <summary>Issues a certificate, and returns the file with its key.</summary>
    /// <param name="subject">The subject, as .NET reads it.</param>
    /// <param name="hosts">The names and addresses of its owner.</param>
    /// <param name="from">The first of the days on which it is valid, counted from today.</param>
    /// <param name="to">The last day.</param>
    public string Issue(string subject, string[] hosts, int from = -1, int to = 30)
    {
        var path = _files.File($"{++_issued}.pem");
        Issue(path, subject, hosts, from, to);
        return path;
    }

    public void Issue(string path, string subject, string[] hosts, int from = -1, int to = 30)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        if (hosts.Length > 0)
        {
            var names = new SubjectAlternativeNameBuilder();
            foreach (var host in hosts)
            {
                if (IPAddress.TryParse(host, out var address))
                    names.AddIpAddress(address);
                else
                    names.AddDnsName(host);
            }

            // RFC 5280 demands this of a certificate without a subject.
            request.CertificateExtensions.Add(names.Build(critical: subject.Length == 0));
        }

        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(_authority, now.AddDays(from), now.AddDays(to), RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(path, $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n{_chain}");
    }

    public void Dispose()
    {
        _authority.Dispose();
        _files.Dispose();
    }
}
