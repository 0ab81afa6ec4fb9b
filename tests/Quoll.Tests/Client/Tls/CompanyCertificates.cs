using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Quoll.TestKit.CertificateMaker;

namespace Quoll.Tests.Client.Tls;

/// <summary>A root CA, an issuing CA below it, and the certificates of a server and an application.</summary>
internal sealed class CompanyCertificates
{
    public const string Host = "zk1.test";
    public const string Password = "secret";

    private static readonly Lazy<byte[]> RsaKey = new(() => RSA.Create(2048).ExportPkcs8PrivateKey());

    private readonly CertificateMaker _maker = new(DateTimeOffset.UtcNow);

    // Some systems keep the CAs that they have seen in a store of the user, where another test would find them.
    private readonly string _suffix = $"{Guid.NewGuid():N}";

    public CompanyCertificates()
    {
        Root = NewRoot("root");
        Issuer = NewAuthority("issuer", Root);
        Server = NewServer(Issuer);
        App = NewClient("app");
    }

    public X509Certificate2 Root { get; }

    public X509Certificate2 Issuer { get; }

    public X509Certificate2 Server { get; }

    public X509Certificate2 App { get; }

    /// <summary>The application's certificate and its issuer, in PEM.</summary>
    public string Chain => Pem(App, Issuer);

    /// <summary>The application's key, in PEM.</summary>
    public string Key => KeyPem(App);

    public static string Encrypted(X509Certificate2 certificate, string password = Password, int iterations = 1000)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        var how = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, iterations);
        return key.ExportEncryptedPkcs8PrivateKeyPem(password, how) + "\n";
    }

    /// <summary>Returns a PKCS#12 file with these certificates, and with the keys that they have.</summary>
    public static byte[] Pkcs12(params X509Certificate2[] certificates) =>
        new X509Certificate2Collection(certificates).ExportPkcs12(Pkcs12ExportPbeParameters.Pbes2Aes256Sha256, Password);

    public static X509Certificate2 WithoutKey(X509Certificate2 certificate) =>
        X509CertificateLoader.LoadCertificate(certificate.RawData);

    public static X509Extension Rights(bool isAuthority, int? levelsBelow = null) =>
        new X509BasicConstraintsExtension(isAuthority, levelsBelow is not null, levelsBelow ?? 0, critical: true);

    public static X509Extension Usage(X509KeyUsageFlags usage) => new X509KeyUsageExtension(usage, critical: true);

    public static X509Extension OnlyFor(string use) => new X509EnhancedKeyUsageExtension([new Oid(use)], false);

    /// <summary>Returns a name constraint, which lets a CA sign only the hosts of one domain.</summary>
    public static X509Extension OnlyBelow(string domain)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, 0)))
        using (writer.PushSequence())
            writer.WriteCharacterString(UniversalTagNumber.IA5String, domain, new Asn1Tag(TagClass.ContextSpecific, 2));
        return new X509Extension("2.5.29.30", writer.Encode(), critical: true);
    }

    public X509Certificate2 NewRoot(string name, int to = 1000) => _maker.Authority($"{name} {_suffix}", to);

    /// <summary>Returns a CA below another one. The days are counted from now.</summary>
    public X509Certificate2 NewAuthority(
        string name, X509Certificate2 issuer, int from = -5, int to = 500, X509Extension? extension = null) =>
        _maker.Issue(issuer, $"CN={name} {_suffix}", [], from, to, Rights(isAuthority: true), extension);

    /// <summary>Returns a certificate below the root that has only these extensions.</summary>
    public X509Certificate2 NewSigner(params X509Extension[] extensions) =>
        _maker.Issue(Root, $"CN=signer {_suffix}", [], -5, 500, extensions);

    public X509Certificate2 NewServer(
        X509Certificate2 issuer, string host = Host, int from = -2, int to = 100, X509Extension? extension = null) =>
        _maker.Issue(issuer, $"CN=server {Guid.NewGuid():N}", [host], from, to, extension);

    public X509Certificate2 NewClient(string name, int to = 100) => _maker.Issue(Issuer, name, from: -4, to);

    /// <summary>Returns a certificate of the application with an RSA key, and that key.</summary>
    public (X509Certificate2 Certificate, RSA Key) NewRsaClient()
    {
        var key = RSA.Create();
        key.ImportPkcs8PrivateKey(RsaKey.Value, out _);
        var request = new CertificateRequest("CN=app", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var signer = X509SignatureGenerator.CreateForECDsa(Issuer.GetECDsaPrivateKey()!);
        return (request.Create(Issuer.SubjectName, signer, App.NotBefore, App.NotAfter, [1]), key);
    }
}
