using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>Reads PKCS12 files, as Java and OpenSSL write them.</summary>
internal static class Pkcs12Store
{
    private const string TrustedUsage = "2.16.840.1.113894.746875.1.1";

    public static IReadOnlyList<StoredKey> Keys(StoreFile file)
    {
        var (bags, password) = Open(file);
        X509Certificate2Collection all = [.. CertificateBags(bags).Select(bag => bag.GetCertificate())];

        // The order of the certificates means nothing in this format.
        return [.. bags.Where(IsKey).Select(bag => StoredKey.Match(file, Key(file, bag, password), all))
            .OfType<StoredKey>().Select(key => key with { IsFirst = true })];
    }

    /// <summary>
    /// Returns what Java trusts: the certificates that keytool has marked, and those of the private keys, without their chains. OpenSSL
    /// marks nothing, so all certificates are trusted in a file without marks and keys.
    /// </summary>
    public static X509Certificate2Collection Trusted(StoreFile file)
    {
        var (bags, _) = Open(file);
        var marked = CertificateBags(bags).Where(IsMarked).Select(bag => bag.GetCertificate()).ToList();
        if (bags.Any(IsKey))
            return [.. Keys(file).Select(key => key.Certificate), .. marked];
        return [.. marked.Count > 0 ? marked : CertificateBags(bags).Select(bag => bag.GetCertificate())];
    }

    private static bool IsKey(Pkcs12SafeBag bag) => bag is Pkcs12KeyBag or Pkcs12ShroudedKeyBag;

    private static bool IsMarked(Pkcs12CertBag bag) =>
        bag.Attributes.Cast<CryptographicAttributeObject>().Any(attribute => attribute.Oid.Value == TrustedUsage);

    private static IEnumerable<Pkcs12CertBag> CertificateBags(List<Pkcs12SafeBag> bags) =>
        bags.OfType<Pkcs12CertBag>().Where(bag => bag.IsX509Certificate);

    private static (List<Pkcs12SafeBag> Bags, string? Password) Open(StoreFile file)
    {
        var info = Pkcs12Info.Decode(file.Content, out _);

        // The format distinguishes an empty password from none, and programs write both.
        string?[] passwords = file.Password.Length > 0 ? [file.Password] : ["", null];
        if (info.IntegrityMode == Pkcs12IntegrityMode.Password)
            passwords = [.. passwords.Where(password => info.VerifyMac(password))];
        if (passwords.Length == 0)
            throw file.Fault($"wrong password in {file.PasswordKeys}");

        var bags = new List<Pkcs12SafeBag>();
        foreach (var safe in info.AuthenticatedSafe.Where(safe => safe.ConfidentialityMode != Pkcs12ConfidentialityMode.PublicKey))
        {
            try
            {
                if (safe.ConfidentialityMode == Pkcs12ConfidentialityMode.Password)
                    safe.Decrypt(passwords[0]);
            }
            catch (CryptographicException e)
            {
                throw file.Fault(
                    $"can't be decrypted: wrong password in {file.PasswordKeys}, or a corrupt file ({e.Message})");
            }

            bags.AddRange(safe.GetBags());
        }

        return (bags, passwords[0]);
    }

    private static AsymmetricAlgorithm Key(StoreFile file, Pkcs12SafeBag bag, string? password)
    {
        var plain = bag is Pkcs12ShroudedKeyBag encrypted
            ? PrivateKeys.Decrypt(encrypted.EncryptedPkcs8PrivateKey, password)
            : ((Pkcs12KeyBag)bag).Pkcs8PrivateKey.ToArray();
        if (plain is null)
        {
            throw file.Fault(
                $"wrong password in {file.PasswordKeys}, or the private key has a different password from the key "
                + "store");
        }

        try
        {
            return PrivateKeys.FromPkcs8(plain);
        }
        catch (CryptographicException e)
        {
            throw file.Fault($"the private key can't be read: {e.Message}");
        }
    }
}
