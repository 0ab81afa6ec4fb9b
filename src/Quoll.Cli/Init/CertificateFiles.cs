using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Quoll.Server.Tls;

namespace Quoll.Cli.Init;

/// <summary>Writes certificates that are missing, revoked or have another expiry. Keeps the operator's own.</summary>
internal sealed partial class CertificateFiles(
    InitFolder folder, EnsembleAuthority authority, RevokedList revoked, DateTimeOffset expires, DateTimeOffset now)
{
    /// <summary>The files that were left alone, each with the reason.</summary>
    public List<string> Kept { get; } = [];

    /// <summary>The subjects of new certificates that servers would count as short-lived.</summary>
    public HashSet<string> ShortLived { get; } = [];

    /// <summary>Returns false if the file is the operator's.</summary>
    public bool UpdatePem(string name, CertificateOwner owner)
    {
        using var old = LoadOwn(name, owner, () => LoadPem(name));
        if (old is null && folder.Has(name))
            return false;
        var cutoff = revoked.CutoffOf(owner.Subject);
        if (old is null || old.NotAfter != expires || old.NotBefore < cutoff)
            folder.Write(name, authority.Issue(owner, cutoff, expires));

        using var written = LoadPem(name);
        if (written.Thumbprint != old?.Thumbprint && expires - written.NotBefore < ConnectedCertificates.ShortLived)
            ShortLived.Add(owner.Subject);
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(folder.Read($"{Path.GetDirectoryName(name)}/{EnsembleAuthority.CertificateFile}"));
        return PeerTrust.WhyRefused(written, [], trusted, owner.Uses[0], now) is { } why
            ? throw new ShellException($"{folder.PathOf(name)} does not work with the ca.pem beside it: {why}.")
            : true;
    }

    /// <summary>Makes a PKCS#12 file agree with a PEM file.</summary>
    public void UpdatePkcs12(string name, string pem, CertificateOwner owner, string password)
    {
        using var old = LoadOwn(name, owner, Load);
        using var current = LoadPem(pem);
        if (old is null ? folder.Has(name) : old.Thumbprint == current.Thumbprint)
            return;

        // Older versions of Java, macOS and Windows cannot read the newer encryption.
        folder.Write(name, current.ExportPkcs12(Pkcs12ExportPbeParameters.Pkcs12TripleDesSha1, password));
        Load().Dispose();

        X509Certificate2 Load() =>
            X509CertificateLoader.LoadPkcs12CollectionFromFile(folder.PathOf(name), password) is [var only]
                ? only
                : throw new CryptographicException("It does not contain exactly one certificate.");
    }

    private X509Certificate2 LoadPem(string name) => folder.Read(name) is var text && KeyAndCertificate().IsMatch(text)
        ? X509Certificate2.CreateFromPem(text, text)
        : throw new CryptographicException("It does not consist of one key and one certificate.");

    // Null if the file is missing, or is not as this command writes it.
    private X509Certificate2? LoadOwn(string name, CertificateOwner owner, Func<X509Certificate2> load)
    {
        if (!folder.Has(name))
            return null;
        if (folder.IsLink(name))
            return Keep("It is a symbolic link.");
        try
        {
            var certificate = load();
            if (authority.WouldIssue(certificate, owner))
                return certificate;
            certificate.Dispose();
            return Keep("Its certificate differs from the expected one in its CA, names or extensions.");
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return Keep(e.Message);
        }

        X509Certificate2? Keep(string why)
        {
            Kept.Add($"Cannot check or renew {folder.PathOf(name)}, because it was changed outside quoll init. "
                + $"{why} To get a new certificate, delete the file and run init again.");
            return null;
        }
    }

    [GeneratedRegex(@"\A(-----BEGIN [A-Z ]+-----[^-]+-----END [A-Z ]+-----\s*){2}\z")]
    private static partial Regex KeyAndCertificate();
}
