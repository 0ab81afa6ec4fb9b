using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Quoll.Server.Config;

namespace Quoll.Server.Tls;

/// <summary>Secures connections with TLS, with the certificates that are current when each begins.</summary>
internal sealed class ConnectionSecurity(TlsOptions options, TlsStores stores)
{
    private readonly HandshakeTurns _turns = new(2 * Environment.ProcessorCount);
    private readonly Lock _gate = new();
    private TlsMaterial? _material;
    private SslServerAuthenticationOptions? _asServer;

    public TlsOptions Options => options;

    public TlsStores Stores => stores;

    /// <inheritdoc cref="HandshakeTurns.Look"/>
    public bool LetIn() => _turns.Look();

    /// <summary>True if a connection begins like one that uses TLS.</summary>
    public static bool IsTls(byte first) => first == 0x16;

    /// <summary>Secures a connection that another program has made.</summary>
    /// <exception cref="AuthenticationException">The other side has no right to connect, or the two have no TLS in common.</exception>
    /// <exception cref="IOException">The connection has ended.</exception>
    /// <exception cref="TimeoutException">The other side was silent for too long.</exception>
    public Task<SecureConnection> AcceptAsync(ConnectionContext plain) =>
        SecureAsync(plain, stream => stream.AuthenticateAsServerAsync(AsServer()));

    /// <summary>True if the certificate that the caller has shown at another port would be accepted here.</summary>
    public Task<bool> AcceptsAsync(SecureConnection other, string address) => Task.FromResult(
        PeerTrust.WhyRefused(other.Certificate!, [], stores.Current.Trusted, CertificateFacts.ClientUse, DateTimeOffset.UtcNow) is null
        && (!options.ChecksCallers || CertificateFacts.Names(other.Certificate!, address)));

    /// <summary>Secures a connection that this server has made.</summary>
    /// <param name="plain">The connection.</param>
    /// <param name="host">The host to which this server wants to talk.</param>
    /// <inheritdoc cref="AcceptAsync"/>
    public Task<SecureConnection> DialAsync(ConnectionContext plain, string host) => SecureAsync(plain, stream =>
    {
        var settings = ToServer();
        settings.TargetHost = host;
        settings.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            stream.Accepts(CertificateCheck.Fault(certificate, chain, errors, stores.Current.Trusted));
        return stream.AuthenticateAsClientAsync(settings);
    });

    /// <summary>The options of a client that connects to a server.</summary>
    public SslClientAuthenticationOptions ToServer()
    {
        var material = stores.Current;
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = material.Certificate,
            EnabledSslProtocols = Versions,
            CipherSuitesPolicy = SuitesPolicy(),
            CertificateChainPolicy = CertificateCheck.PolicyFor(material, CertificateFacts.ServerUse, options.ChecksRevocation),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                var fault = CertificateCheck.Fault(certificate, chain, errors, material.Trusted);
                if (fault is null && options.ChecksNames && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
                    fault = $"its certificate names {CertificateFacts.NamesOf((X509Certificate2)certificate!)} (ssl.hostnameVerification)";
                return fault is null ? true : throw new AuthenticationException(fault);
            },
        };
    }

    private SslProtocols Versions => options.Versions == SslProtocols.None ? options.UpTo : options.Versions;

    private async Task<SecureConnection> SecureAsync(ConnectionContext plain, Func<TlsStream, Task> authenticate)
    {
        using var handshake = new HandshakeTurn(_turns, options.HandshakeTimeout, plain.ConnectionClosed);
        var transport = new TransportStream(plain.Transport) { Handshake = handshake };
        var stream = new TlsStream(transport);
        try
        {
            await handshake.TakeTurnAsync();
            await authenticate(stream);
            transport.Handshake = null;
            return new SecureConnection(plain, stream);
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            if (e is AuthenticationException)
                throw new AuthenticationException(stream.Fault ?? ReasonOf(e), e);
            throw;
        }
    }

    // All connections share the options and the certificate's context: only then are TLS sessions resumed.
    private SslServerAuthenticationOptions AsServer()
    {
        lock (_gate)
        {
            var material = stores.Current;
            if (_asServer is not null && _material == material)
                return _asServer;
            _material = material;
            var intermediates = new Intermediates();
            return _asServer = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = material.Certificate,
                ClientCertificateRequired = options.Demand != CertificateDemand.None,
                EnabledSslProtocols = Versions,
                CipherSuitesPolicy = SuitesPolicy(),
                CertificateChainPolicy = CertificateCheck.PolicyFor(material, CertificateFacts.ClientUse, options.ChecksRevocation),
                RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
                {
                    if (certificate is null && options.Demand != CertificateDemand.Need)
                        return true;
                    var left = intermediates.Complete(certificate, chain, errors);
                    var isAccepted = ((TlsStream)stream).Accepts(CertificateCheck.Fault(certificate, chain, left, material.Trusted));
                    if (isAccepted)
                        intermediates.Remember(chain);
                    return isAccepted;
                },
            };
        }
    }

    // The framework supports this only where OpenSSL does the work, and it turns off the resumption of TLS sessions.
    private CipherSuitesPolicy? SuitesPolicy() =>
        options.Suites.Count == 0 || !OperatingSystem.IsLinux() ? null : new CipherSuitesPolicy(options.Suites);

    // The framework's outermost message only says that there is an inner one. OpenSSL's ends in the reason.
    private static string ReasonOf(Exception e)
    {
        while (e.InnerException is { } inner)
            e = inner;
        return e.Message.Contains("error:", StringComparison.Ordinal) ? e.Message[(e.Message.LastIndexOf(':') + 1)..].Trim() : e.Message;
    }
}
