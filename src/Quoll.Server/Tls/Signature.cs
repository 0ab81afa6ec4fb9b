using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>The three fields with which certificates, revocation lists and OCSP responses begin: content, algorithm, signature.</summary>
internal sealed record Signature(ReadOnlyMemory<byte> Content, ReadOnlyMemory<byte> Algorithm, ReadOnlyMemory<byte> EncodedValue)
{
    public static Signature Read(AsnReader signed) => new(signed.ReadEncodedValue(), signed.ReadEncodedValue(), signed.ReadEncodedValue());

    /// <summary>Returns a reader of the content's fields.</summary>
    public AsnReader Fields() => Der.Sequence(Content);

    /// <exception cref="CryptographicException">The algorithm is weak, or the system lacks it.</exception>
    public bool IsBy(X509Certificate2 signer)
    {
        var algorithm = Der.Sequence(Algorithm).ReadObjectIdentifier();
        if (CertificateStrength.SignatureFault(algorithm) is { } fault)
            throw new CryptographicException($"the response {fault}");
        if (HashOf(algorithm) is not { } hash)
            return OpenSslSignature.IsBy(this, signer);
        var value = new AsnReader(EncodedValue, AsnEncodingRules.BER).ReadBitString(out _);
        using var rsa = signer.GetRSAPublicKey();
        if (rsa is not null)
            return rsa.VerifyData(Content.Span, value, hash, RSASignaturePadding.Pkcs1);
        using var ec = signer.GetECDsaPublicKey();
        return ec?.VerifyData(Content.Span, value, hash, DSASignatureFormat.Rfc3279DerSequence) == true;
    }

    // Each line has the hash with RSA, and with ECDSA.
    private static HashAlgorithmName? HashOf(string algorithm) => algorithm switch
    {
        "1.2.840.113549.1.1.5" or "1.2.840.10045.4.1" => HashAlgorithmName.SHA1,
        "1.2.840.113549.1.1.11" or "1.2.840.10045.4.3.2" => HashAlgorithmName.SHA256,
        "1.2.840.113549.1.1.12" or "1.2.840.10045.4.3.3" => HashAlgorithmName.SHA384,
        "1.2.840.113549.1.1.13" or "1.2.840.10045.4.3.4" => HashAlgorithmName.SHA512,
        _ => null,
    };
}
