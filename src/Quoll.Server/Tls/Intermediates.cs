using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Server.Tls;

/// <summary>
/// The certificates of the CAs between the trust store and the clients. A client sends them with its own certificate,
/// but not again when it resumes its TLS session, so the server remembers them.
/// </summary>
internal sealed class Intermediates
{
    private const int Max = 100;
    private readonly ConcurrentDictionary<string, byte[]> _known = new();

    /// <summary>Builds an incomplete chain again, with the remembered certificates. Returns the errors that are left.</summary>
    public SslPolicyErrors Complete(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if ((errors & SslPolicyErrors.RemoteCertificateChainErrors) == 0 || _known.IsEmpty
            || certificate is not X509Certificate2 shown || chain is null)
            return errors;
        foreach (var bytes in _known.Values)
            chain.ChainPolicy.ExtraStore.Add(X509CertificateLoader.LoadCertificate(bytes));
        return chain.Build(shown) ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors : errors;
    }

    /// <summary>Remembers the chain of a client that was accepted.</summary>
    public void Remember(X509Chain? chain)
    {
        foreach (var element in chain?.ChainElements.Skip(1) ?? [])
        {
            if (_known.Count < Max)
                _known.TryAdd(element.Certificate.Thumbprint, element.Certificate.RawData);
        }
    }
}
