using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Protocol.Platform;

namespace Quoll.Tests.Client.Tls;

/// <summary>
/// A TLS port on loopback for one connection. Unlike a server, it presents any chain, however bad. It accepts only a
/// client whose certificates lead to its root, and closes the connection after the handshake.
/// </summary>
internal sealed class TlsPort : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    /// <param name="shown">The server's certificate with its key, followed by its CAs.</param>
    /// <param name="root">The root CA of the clients.</param>
    /// <param name="protocols">The versions of TLS; none for those of the system.</param>
    public TlsPort(X509Certificate2[] shown, X509Certificate2 root, SslProtocols protocols = SslProtocols.None)
    {
        _listener.Start();
        Subject = AcceptAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(
                SystemTls.WithUsableKey(shown[0]), [.. shown[1..].Select(CompanyCertificates.WithoutKey)], true),
            ClientCertificateRequired = true,
            CertificateChainPolicy = Anchors.PolicyFor([root]),
            EnabledSslProtocols = protocols,
            AllowTlsResume = false,
        });
    }

    /// <summary>The subject of the client's certificate; null if the handshake has failed.</summary>
    public Task<string?> Subject { get; }

    public void Dispose() => _listener.Dispose();

    /// <summary>Connects as a client does. Returns why the client refuses the server; null if it does not.</summary>
    public async Task<string?> RefusalAsync(Func<SslClientAuthenticationOptions> tls)
    {
        try
        {
            await using var stream = await ServerDialer.DialAsync(
                OptionsWith(tls), new(CompanyCertificates.Host, 2281), TestContext.Current.CancellationToken);
            await Subject;
            return null;
        }
        catch (AuthenticationException e)
        {
            return e.GetBaseException().Message;
        }
    }

    /// <summary>Starts a client, and returns what it reports of its first attempt to connect.</summary>
    public async Task<string> FirstAttemptAsync(Func<SslClientAuthenticationOptions> tls)
    {
        var second = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (options, dials) = (OptionsWith(tls), 0);
        await using var client = new ZooKeeperClient(options with
        {
            Connect = (host, port, stop) => ++dials == 1 ? options.Connect!(host, port, stop) : HangAsync(stop),
        });
        await second.Task.WaitAsync(TimeSpan.FromMinutes(3), TestContext.Current.CancellationToken);
        return client.LastAttempt!;

        async ValueTask<Stream> HangAsync(CancellationToken stop)
        {
            second.TrySetResult();
            return await new TaskCompletionSource<Stream>().Task.WaitAsync(stop);
        }
    }

    private ZooKeeperClientOptions OptionsWith(Func<SslClientAuthenticationOptions> tls) => new()
    {
        ConnectionString = CompanyCertificates.Host,
        SessionTimeout = TimeSpan.FromMinutes(2),
        ConnectTimeout = TimeSpan.FromMinutes(2),
        Tls = tls,
        Connect = async (_, _, stop) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(_listener.LocalEndpoint, stop);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    private async Task<string?> AcceptAsync(SslServerAuthenticationOptions options)
    {
        try
        {
            await using var stream = new SslStream(new NetworkStream(await _listener.AcceptSocketAsync(), true));
            await stream.AuthenticateAsServerAsync(options);
            return stream.RemoteCertificate!.Subject;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or SocketException)
        {
            return null;
        }
    }
}
