using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quoll.Protocol.Jute;

namespace Quoll.Server.Tls;

/// <summary>
/// Reads Java's own format, big-endian: magic number, version, number of entries, the entries, and a hash over the password and all bytes
/// before. Only private keys are encrypted.
/// </summary>
internal static class JksStore
{
    private const int KeyEntry = 1;
    private const int TrustedEntry = 2;
    private const int DigestLength = SHA1.HashSizeInBytes;

    /// <summary>Returns the trusted certificates, and those of the private keys, without their chains: Java trusts the same ones.</summary>
    public static X509Certificate2Collection Trusted(StoreFile file) =>
        [.. Entries(file, mustVerify: false).Select(entry => X509CertificateLoader.LoadCertificate(entry.Chain[0]))];

    public static IReadOnlyList<StoredKey> Keys(StoreFile file) =>
        [.. Entries(file, mustVerify: true).Where(entry => entry.Key is not null).Select(entry => Key(file, entry))];

    private static StoredKey Key(StoreFile file, Entry entry)
    {
        if (Decrypt(entry.Key!, file.Password) is not { } plain)
        {
            throw file.Fault(
                $"the key '{entry.Alias}' has a different password from the key store: give the key the store's "
                + "password with 'keytool -keypasswd'");
        }

        try
        {
            X509Certificate2Collection chain = [.. entry.Chain.Select(bytes => X509CertificateLoader.LoadCertificate(bytes))];
            return StoredKey.Match(file, PrivateKeys.FromPkcs8(plain), chain)
                ?? throw file.Fault($"the key '{entry.Alias}' does not belong to its certificate");
        }
        catch (CryptographicException e)
        {
            throw file.Fault($"the key '{entry.Alias}' can't be read: {e.Message}");
        }
    }

    private static List<Entry> Entries(StoreFile file, bool mustVerify)
    {
        var reader = new JuteReader(file.Content);
        reader.ReadInt();
        var version = reader.ReadInt();
        var count = reader.ReadInt();
        var entries = new List<Entry>();
        while (entries.Count < count && !reader.Malformed)
            entries.Add(ReadEntry(ref reader, hasTypes: version != 1));
        if (reader.Malformed || reader.Rest.Length != DigestLength)
            throw file.Fault("incomplete or corrupt");

        // As in Java, a trust store can be read without a password, but then nothing shows whether it was changed.
        if ((mustVerify || file.Password.Length > 0) && !IsVerified(file.Content, file.Password))
            throw file.Fault($"wrong password in {file.PasswordKeys}, or a corrupt file");
        return entries;
    }

    private static Entry ReadEntry(ref JuteReader reader, bool hasTypes)
    {
        var kind = reader.ReadInt();
        var alias = ReadText(ref reader);
        reader.ReadLong();
        var key = kind == KeyEntry ? ReadBytes(ref reader) : null;
        var length = kind == KeyEntry ? reader.ReadInt() : 1;
        var chain = new List<byte[]>();
        while (chain.Count < length && !reader.Malformed)
        {
            if (hasTypes)
                ReadText(ref reader);
            chain.Add(ReadBytes(ref reader));
        }

        if (kind is not (KeyEntry or TrustedEntry) || chain.Count == 0)
            reader.Fail();
        return new Entry(alias, key, chain);
    }

    private static byte[] ReadBytes(ref JuteReader reader) =>
        (reader.ReadBytes() is { IsNull: false } bytes ? bytes : reader.Fail()).Span.ToArray();

    private static string ReadText(ref JuteReader reader)
    {
        var text = new byte[(reader.ReadByte() << 8) | reader.ReadByte()];
        foreach (ref var next in text.AsSpan())
            next = reader.ReadByte();
        return Encoding.UTF8.GetString(text);
    }

#pragma warning disable CA5350 // The format knows no other hash than SHA-1.
    private static bool IsVerified(byte[] content, string password)
    {
        byte[] hashed = [.. Encoding.BigEndianUnicode.GetBytes(password), .. "Mighty Aphrodite"u8, .. content.AsSpan()[..^DigestLength]];
        return SHA1.HashData(hashed).AsSpan().SequenceEqual(content.AsSpan()[^DigestLength..]);
    }

    /// <summary>Returns the key in PKCS 8, or null if the password is wrong.</summary>
    private static byte[]? Decrypt(byte[] key, string password)
    {
        if (Protected(key) is not { Length: > 2 * DigestLength } content)
            return null;
        var secret = Encoding.BigEndianUnicode.GetBytes(password);
        var plain = content[DigestLength..^DigestLength];

        // The key stream is a chain of hashes that begins with the salt.
        var hash = content[..DigestLength];
        for (var i = 0; i < plain.Length; i++)
        {
            if (i % DigestLength == 0)
                hash = SHA1.HashData([.. secret, .. hash]);
            plain[i] ^= hash[i % DigestLength];
        }

        return SHA1.HashData([.. secret, .. plain]).AsSpan().SequenceEqual(content.AsSpan()[^DigestLength..]) ? plain : null;
    }
#pragma warning restore CA5350

    /// <summary>Returns salt, encrypted key and check, without their ASN.1 frame.</summary>
    private static byte[]? Protected(byte[] key)
    {
        try
        {
            var frame = new AsnReader(key, AsnEncodingRules.BER).ReadSequence();
            frame.ReadSequence();
            return frame.ReadOctetString();
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    private sealed record Entry(string Alias, byte[]? Key, IReadOnlyList<byte[]> Chain);
}
