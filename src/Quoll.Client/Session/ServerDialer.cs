using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Quoll.Protocol;
using Quoll.Protocol.Platform;

namespace Quoll.Client.Session;

/// <summary>Opens streams to servers, and says why a server may have refused one.</summary>
internal static class ServerDialer
{
    private const string NoCertificate = "this client has presented no certificate, which the server may require";

    /// <summary>Opens a stream by the options' <c>Connect</c> or by TCP, and adds TLS if it is set.</summary>
    public static async ValueTask<Stream> DialAsync(
        ZooKeeperClientOptions options, ServerAddress server, CancellationToken cancellation)
    {
        var dial = options.Connect?.Invoke(server.Host, server.Port, cancellation)
            ?? DialTcpAsync(options.Names, server, cancellation);
        var stream = await dial.ConfigureAwait(false);
        return await SecureAsync(stream, options, server, blocks: false, cancellation).ConfigureAwait(false);
    }

    /// <summary>Adds TLS if it is set, by blocking calls on this thread. A failure closes the stream.</summary>
    public static Stream Secure(Stream stream, ZooKeeperClientOptions options, ServerAddress server) =>
        SecureAsync(stream, options, server, blocks: true, CancellationToken.None).GetAwaiter().GetResult();

    // A server that refuses a client closes the connection without a reason, so the message names the likely ones.
    public static string LikelyRefusals(Stream stream, ZooKeeperClientOptions options) => stream switch
    {
        SslStream { LocalCertificate: null } => $"{NoCertificate}, or the server may lack a quorum",
        SslStream secured when ExpiryOf(secured.LocalCertificate, options) is { } expiry =>
            $"{expiry}; the server may also lack a quorum",
        SslStream => "it may lack a quorum, or have rejected this client's certificate",
        _ => "it may lack a quorum, or its port may need TLS, which this client does not use",
    };

    // If it blocks, no await ever waits, and the task is complete.
    private static async Task<Stream> SecureAsync(
        Stream stream, ZooKeeperClientOptions options, ServerAddress server, bool blocks,
        CancellationToken cancellation)
    {
        if (options.Tls is not { } tls)
            return stream;
        var secured = new SslStream(stream, leaveInnerStreamOpen: false);
        try
        {
            // The program may return the same options for all servers.
            var settings = (SslClientAuthenticationOptions)MemberwiseClone(tls());
            settings.TargetHost ??= server.Host;
            if (settings is FileTlsOptions { Anchors: { } anchors })
                Anchors.AddTo(settings, anchors);
            var expiry = ExpiryOf(settings.ClientCertificateContext?.TargetCertificate, options);
            await ShakeHandsAsync(secured, settings, expiry, blocks, cancellation).ConfigureAwait(false);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static async Task ShakeHandsAsync(
        SslStream stream, SslClientAuthenticationOptions settings, string? expiry, bool blocks,
        CancellationToken cancellation)
    {
        try
        {
            if (blocks)
                stream.AuthenticateAsClient(settings);
            else
                await stream.AuthenticateAsClientAsync(settings, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (expiry is not null && MayBeRefusal(e))
        {
            throw new IOException($"the TLS handshake failed: {e.GetBaseException().Message}; {expiry}", e);
        }
        catch (IOException e)
        {
            throw new IOException(
                "the TLS handshake failed; this may be a plaintext port, or the server may have rejected this client: "
                + e.Message,
                e);
        }
        catch (AuthenticationException e) when (MayBeRefusal(e) && LacksCertificate(settings))
        {
            throw new IOException($"the TLS handshake failed: {e.GetBaseException().Message}; {NoCertificate}", e);
        }
    }

    // With TLS 1.2, a server refuses within the handshake. An inner exception of the same type is from this
    // client's own checks.
    private static bool MayBeRefusal(Exception e) =>
        e is IOException or AuthenticationException { InnerException: not (null or AuthenticationException) };

    /// <summary>Says that the client's certificate has expired; null if it has not, or is not from its files.</summary>
    private static string? ExpiryOf(X509Certificate? certificate, ZooKeeperClientOptions options)
    {
        // A program may dispose its own certificate at any time, and reading it would then throw.
        if (options.Tls?.Target is not TlsFiles || certificate is not X509Certificate2 own)
            return null;
        var end = own.NotAfter.ToUniversalTime();
        return end < DateTime.UtcNow ? $"this client's certificate expired on {end:u}" : null;
    }

    private static bool LacksCertificate(SslClientAuthenticationOptions settings) => settings is
    {
        ClientCertificateContext: null, ClientCertificates: null or { Count: 0 },
        LocalCertificateSelectionCallback: null,
    };

    // A copy by properties would drop those that a newer .NET adds.
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern object MemberwiseClone(object original);

    private static async ValueTask<Stream> DialTcpAsync(
        NameMemory names, ServerAddress server, CancellationToken cancellation)
    {
        var addresses = await names.RequireAsync(server.Host, cancellation).ConfigureAwait(false);

        // A name may resolve to several servers, and the next probe should reach another one.
        Random.Shared.Shuffle(addresses);
        var (stream, _) = await AddressRace.OpenAsync(addresses, server.Port, AddressRace.Delay, cancellation)
            .ConfigureAwait(false);
        return stream;
    }
}
