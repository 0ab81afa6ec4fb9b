using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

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
            throw file.Fault($"the key '{entry.Alias}' has another password than the file: set the same one with 'keytool -keypasswd'");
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
        var reader = new Reader(file.Content);
        reader.Int32();
        var version = reader.Int32();
        var count = reader.Int32();
        var entries = new List<Entry>();
        while (entries.Count < count && !reader.Malformed)
            entries.Add(reader.Entry(hasTypes: version != 1));
        if (reader.Malformed || reader.Left != DigestLength)
            throw file.Fault("incomplete or damaged");

        // As in Java, a trust store can be read without a password, but then nothing shows whether it was changed.
        if ((mustVerify || file.Password.Length > 0) && !IsVerified(file.Content, file.Password))
            throw file.Fault($"wrong password in {file.PasswordKeys}, or a damaged file");
        return entries;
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

    private ref struct Reader(ReadOnlySpan<byte> content)
    {
        private ReadOnlySpan<byte> _rest = content;

        public bool Malformed { get; private set; }

        public readonly int Left => _rest.Length;

        public int Int32() => Take(sizeof(int)) is { Length: > 0 } bytes ? BinaryPrimitives.ReadInt32BigEndian(bytes) : 0;

        public Entry Entry(bool hasTypes)
        {
            var kind = Int32();
            var alias = Text();
            Take(sizeof(long));
            var key = kind == KeyEntry ? Take(Int32()).ToArray() : null;
            var length = kind == KeyEntry ? Int32() : 1;
            var chain = new List<byte[]>();
            while (chain.Count < length && !Malformed)
            {
                if (hasTypes)
                    Text();
                chain.Add(Take(Int32()).ToArray());
            }

            Malformed |= kind is not (KeyEntry or TrustedEntry) || chain.Count == 0;
            return new Entry(alias, key, chain);
        }

        private string Text() =>
            Encoding.UTF8.GetString(Take(Take(sizeof(ushort)) is { Length: > 0 } bytes ? BinaryPrimitives.ReadUInt16BigEndian(bytes) : 0));

        private ReadOnlySpan<byte> Take(int count)
        {
            if (Malformed || count < 0 || count > _rest.Length)
            {
                Malformed = true;
                return default;
            }

            var taken = _rest[..count];
            _rest = _rest[count..];
            return taken;
        }
    }
}
