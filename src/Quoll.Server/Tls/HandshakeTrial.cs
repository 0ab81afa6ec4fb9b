using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Quoll.Server.Tls;

/// <summary>A TLS handshake of the server with itself, in memory. It shows whether key, versions and cipher suites work together.</summary>
internal static class HandshakeTrial
{
    // Each side continues on the thread on which the other one writes, so the whole handshake runs on the caller's thread.
    private static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0, resumeWriterThreshold: 0,
        useSynchronizationContext: false);

    /// <summary>Returns the reason why the handshake fails, or null. Neither side checks the other's certificate.</summary>
    public static Exception? Run(SslServerAuthenticationOptions server)
    {
        // The peer is this process, and whether others trust the certificate is for them to decide.
#pragma warning disable CA5359
        server.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        var client = new SslClientAuthenticationOptions
        {
            TargetHost = "",
            AllowTlsResume = false,
            EnabledSslProtocols = server.EnabledSslProtocols,
            CipherSuitesPolicy = server.CipherSuitesPolicy,
            CertificateChainPolicy = server.CertificateChainPolicy,
            RemoteCertificateValidationCallback = server.RemoteCertificateValidationCallback,
        };
        var (up, down) = (new Pipe(Inline), new Pipe(Inline));
        var faults = Task.WhenAll(
            SideAsync(new Duplex(up.Reader, down.Writer), stream => stream.AuthenticateAsServerAsync(server)),
            SideAsync(new Duplex(down.Reader, up.Writer), stream => stream.AuthenticateAsClientAsync(client))).GetAwaiter().GetResult();

        // If one side fails, the other may see only that the connection has ended.
        return faults.OfType<Exception>().OrderBy(fault => fault is IOException).FirstOrDefault();
    }

    private static async Task<Exception?> SideAsync(Duplex pipes, Func<SslStream, Task> authenticate)
    {
        await using var stream = new SslStream(new TransportStream(pipes));
        try
        {
            await authenticate(stream);
            return null;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or CryptographicException or NotSupportedException)
        {
            return e;
        }
        finally
        {
            await pipes.Output.CompleteAsync();
        }
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
