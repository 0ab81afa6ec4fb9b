using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quoll.Protocol.Platform;

namespace Quoll.Extensions;

/// <summary>Reads the files of a client's settings for each connection, so that certificates can be renewed.</summary>
internal static class TlsFiles
{
    /// <summary>Null if the settings ask for no TLS.</summary>
    /// <exception cref="ArgumentException">The settings contradict each other, or a file is unusable.</exception>
    public static Func<SslClientAuthenticationOptions>? Of(ZooKeeperSettings settings)
    {
        if (settings.TlsCertificateFile is null && (settings.TlsKeyFile ?? settings.TlsKeyPassword) is not null)
            throw new ArgumentException("TlsKeyFile and TlsKeyPassword need TlsCertificateFile.");
        if (!settings.Tls && (settings.TlsCaFile ?? settings.TlsCertificateFile) is not null)
            throw new ArgumentException("TlsCaFile and TlsCertificateFile need \"Tls\": true.");
        if (!settings.Tls)
            return null;
        Read(settings);
        return () => Read(settings);
    }

    private static SslClientAuthenticationOptions Read(ZooKeeperSettings settings) => new()
    {
        CertificateChainPolicy = Read(nameof(settings.TlsCaFile), settings.TlsCaFile, TrustOf),
        ClientCertificateContext = Read(
            nameof(settings.TlsCertificateFile), settings.TlsCertificateFile,
            chain => SslStreamCertificateContext.Create(
                SystemTls.WithUsableKey(WithKey(settings)), chain, offline: true)),
    };

    private static T? Read<T>(string key, string? file, Func<X509Certificate2Collection, T> use)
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
            throw new ArgumentException($"{key} {file}: {e.Message}", e);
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

    private static X509Certificate2 WithKey(ZooKeeperSettings settings)
    {
        var (certificate, key) = (settings.TlsCertificateFile!, settings.TlsKeyFile);
        try
        {
            return settings.TlsKeyPassword is { } password
                ? X509Certificate2.CreateFromEncryptedPemFile(certificate, password, key)
                : X509Certificate2.CreateFromPemFile(certificate, key);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new ArgumentException(
                $"{key ?? certificate} has no key for the certificate, or TlsKeyPassword is wrong: {e.Message}", e);
        }
    }
}
