using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quoll.Protocol.Platform;

namespace Quoll.Client;

/// <summary>Reads a client's PEM files for each connection, so that certificates can be renewed.</summary>
internal sealed class TlsFiles(string? caFile, string? certificateFile, string? keyFile, string? keyPassword)
{
    /// <summary>Precedes <c>CaFile</c> and the other names in messages, so that they match the caller's keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Reads the files once, so that an unusable one fails the start, and not each connection.</summary>
    /// <exception cref="ArgumentException">The arguments contradict each other, or a file is unusable.</exception>
    public Func<SslClientAuthenticationOptions> Open()
    {
        if (certificateFile is null && (keyFile ?? keyPassword) is not null)
            throw new ArgumentException($"{Prefix}KeyFile and {Prefix}KeyPassword need {Prefix}CertificateFile.");
        Read();
        return Read;
    }

    private SslClientAuthenticationOptions Read() => new()
    {
        CertificateChainPolicy = Read("CaFile", caFile, TrustOf),
        ClientCertificateContext = Read(
            "CertificateFile", certificateFile,
            chain => SslStreamCertificateContext.Create(SystemTls.WithUsableKey(WithKey()), chain, offline: true)),
    };

    private T? Read<T>(string name, string? file, Func<X509Certificate2Collection, T> use)
        where T : class
    {
        if (file is null)
            return null;
        try
        {
            var found = new X509Certificate2Collection();
            found.ImportFromPemFile(file);
            return found.Count > 0 ? use(found) : throw new CryptographicException(
                "The file has no certificate in PEM format.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ArgumentException($"{Prefix}{name} {file}: {e.Message}", e);
        }
    }

    private static X509ChainPolicy TrustOf(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    private X509Certificate2 WithKey()
    {
        try
        {
            return keyPassword is null
                ? X509Certificate2.CreateFromPemFile(certificateFile!, keyFile)
                : X509Certificate2.CreateFromEncryptedPemFile(certificateFile!, keyPassword, keyFile);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new ArgumentException(
                $"{keyFile ?? certificateFile} has no key for the certificate, or {Prefix}KeyPassword is wrong: "
                + e.Message,
                e);
        }
    }
}
