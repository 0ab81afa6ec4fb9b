using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;

namespace Quoll.Server.Tls;

/// <summary>Reads private keys, which are RSA or EC keys.</summary>
internal static class PrivateKeys
{
    public const string RsaAlgorithm = "1.2.840.113549.1.1.1";
    public const string EcAlgorithm = "1.2.840.10045.2.1";
    public const string DsaAlgorithm = "1.2.840.10040.4.1";

    /// <exception cref="CryptographicException">The bytes are no key of a known algorithm.</exception>
    public static AsymmetricAlgorithm FromPkcs8(ReadOnlyMemory<byte> bytes) => Algorithm(bytes) switch
    {
        RsaAlgorithm => Import(RSA.Create(), key => key.ImportPkcs8PrivateKey(bytes.Span, out _)),
        EcAlgorithm => Import(ECDsa.Create(), key => key.ImportPkcs8PrivateKey(bytes.Span, out _)),
        var other => throw new CryptographicException($"its algorithm is {NameOf(other)}, not RSA or EC"),
    };

    /// <summary>Returns the key in PKCS 8; null if the password is wrong, or the bytes are damaged.</summary>
    public static byte[]? Decrypt(ReadOnlyMemory<byte> bytes, string? password)
    {
        try
        {
            return Pkcs8PrivateKeyInfo.DecryptAndDecode(password.AsSpan(), bytes, out _).Encode();
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="FromPkcs8"/>
    public static AsymmetricAlgorithm FromRsa(ReadOnlyMemory<byte> bytes) =>
        Import(RSA.Create(), key => key.ImportRSAPrivateKey(bytes.Span, out _));

    /// <inheritdoc cref="FromPkcs8"/>
    public static AsymmetricAlgorithm FromEc(ReadOnlyMemory<byte> bytes) =>
        Import(ECDsa.Create(), key => key.ImportECPrivateKey(bytes.Span, out _));

    private static string NameOf(string algorithm) => algorithm switch
    {
        DsaAlgorithm => "DSA",
        "1.3.101.112" => "Ed25519",
        "1.3.101.113" => "Ed448",
        _ => new Oid(algorithm).FriendlyName ?? algorithm,
    };

    private static string Algorithm(ReadOnlyMemory<byte> pkcs8)
    {
        try
        {
            var key = new AsnReader(pkcs8, AsnEncodingRules.BER).ReadSequence();
            key.ReadInteger();
            return key.ReadSequence().ReadObjectIdentifier();
        }
        catch (AsnContentException e)
        {
            throw new CryptographicException("it is corrupt", e);
        }
    }

    private static T Import<T>(T key, Action<T> import)
        where T : AsymmetricAlgorithm
    {
        try
        {
            import(key);
            return key;
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }
}
