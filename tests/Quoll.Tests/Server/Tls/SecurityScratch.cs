using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Quoll.Server.Config;
using Quoll.Server.Tls;
using Quoll.Testing;
using static Quoll.TestKit.CertificateMaker;

namespace Quoll.Tests.Server.Tls;

/// <summary>A server's certificates with their files and log, and clients that connect in memory.</summary>
public abstract class SecurityScratch : StoreScratch, ILogger
{
    private readonly ConcurrentQueue<string> _log = new();
    private Certificates? _certificates;

    protected SecurityScratch()
    {
        // Handshakes check certificates by the real time.
        Clock = new TestClock(DateTimeOffset.UtcNow);
        Authority = Maker.Authority("CA");
    }

    private protected X509Certificate2 Authority { get; }

    private protected ConnectionSecurity Security => _certificates!.ForClients ?? _certificates.ForPeers!;

    private protected Certificates Started => _certificates!;

    private protected string Logged => string.Join('\n', _log);

    public override void Dispose()
    {
        _certificates?.Dispose();
        base.Dispose();
        GC.SuppressFinalize(this);
    }

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _log.Enqueue(formatter(state, exception));

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    private protected void WriteKey(X509Certificate2 certificate, params X509Certificate2[] chain) =>
        Write("server.pem", KeyPem(certificate) + Pem([certificate, .. chain]));

    private protected void WriteTrust(params X509Certificate2[] trusted) => Write("ca.pem", Pem(trusted));

    /// <summary>Loads the files for the host "a", with settings for clients, or for servers if there is <c>sslQuorum=true</c>.</summary>
    private protected void Start(params string[] settings)
    {
        if (!File.Exists(PathOf("server.pem")))
            WriteKey(Maker.Issue(Authority, "a"));
        if (!File.Exists(PathOf("ca.pem")))
            WriteTrust(Authority);
        Write("myid", "1");
        var (prefix, ports) = settings.Contains("sslQuorum=true")
            ? ("ssl.quorum.", "server.1=a:2888:3888;2181\nserver.2=b:2888:3888;2181\ninitLimit=5\nsyncLimit=2")
            : ("ssl.", "secureClientPort=2281");
        var file = WriteConfig(string.Join('\n', [
            $"dataDir={PathOf("")}", ports, $"{prefix}keyStore.location={PathOf("server.pem")}",
            $"{prefix}trustStore.location={PathOf("ca.pem")}", $"{prefix}handshakeDetectionTimeoutMillis=60000", .. settings]));
        var read = ServerConfigReader.Read(file, [], _ => null);
        Assert.Empty(read.Errors);
        _certificates = new Certificates(read.Config!.Tls, this, Clock);
    }

    /// <summary>Returns why the server refuses a client, or null.</summary>
    private protected async Task<string?> RefusalOfAsync(X509Certificate2 certificate, params X509Certificate2[] chain)
    {
        var (up, down) = (new Pipe(), new Pipe());
        await using var client = new SslStream(new TransportStream(new Duplex(down.Reader, up.Writer)));
        var dialled = client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "",
            ClientCertificateContext = SslStreamCertificateContext.Create(certificate, [.. chain], offline: true),
            CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust },
            RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null,
        });
        try
        {
            var transport = new Duplex(up.Reader, down.Writer);
            await using var plain = new DefaultConnectionContext("", transport, transport);
            await using var accepted = await Security.AcceptAsync(plain);
            return null;
        }
        catch (AuthenticationException e)
        {
            return e.Message;
        }
        finally
        {
            // The client may or may not see a refusal during its handshake.
            await down.Writer.CompleteAsync();
            await dialled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
