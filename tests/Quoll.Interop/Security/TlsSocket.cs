using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Quoll.Interop.Security;

/// <summary>A connection with TLS to a server on loopback, for tests that speak to it byte by byte.</summary>
internal static class TlsSocket
{
    /// <param name="port">The server's port.</param>
    /// <param name="key">The file with the certificate to show, and its key; null for none.</param>
    public static Task<SslStream> ConnectAsync(int port, string? key) => ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), key);

    /// <inheritdoc cref="ConnectAsync(int, string?)"/>
    public static async Task<SslStream> ConnectAsync(IPEndPoint server, string? key)
    {
        var client = new TcpClient();
        await client.ConnectAsync(server, TestContext.Current.CancellationToken);
        return await SecureAsync(client.GetStream(), key);
    }

    public static async Task<SslStream> SecureAsync(Stream plain, string? key)
    {
        var stream = new SslStream(plain);
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                ClientCertificates = key is null ? null : [X509Certificate2.CreateFromPemFile(key, key)],

                // The tests look at the certificate themselves.
                RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
            },
            TestContext.Current.CancellationToken);
        return stream;
    }
}
