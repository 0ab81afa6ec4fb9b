using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Quoll.Server.Clients;
using Quoll.Server.Tls;

namespace Quoll.Admin.Http;

/// <summary>Marks the requests of a connection with TLS.</summary>
/// <param name="Subject">The identity of the caller's certificate; null without one that clients could use.</param>
internal sealed record HttpsConnection(string? Subject);

/// <summary>Secures the connections of a port for HTTP, as those of clients are secured.</summary>
/// <param name="security">The port's certificates.</param>
/// <param name="allowsPlain">The port also answers without TLS.</param>
/// <param name="refusals">Logs refused connections.</param>
/// <param name="connected">Rejects revoked certificates.</param>
internal sealed class HttpsLayer(
    ConnectionSecurity security, bool allowsPlain, RefusalLog refusals, ConnectedCertificates connected)
{
    private static readonly byte[] NoPlainText =
        "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 29\r\n\r\nThis port speaks only HTTPS.\n"u8.ToArray();

    /// <summary>
    /// The certificates of the ports for clients; null without TLS there. A certificate is an identity only if they
    /// accept it: the CA of this port may be another one, which must not make users.
    /// </summary>
    public ConnectionSecurity? OfClients { get; init; }

    public async Task ServeAsync(ConnectionContext plain, ConnectionDelegate http)
    {
        var address = ClientListener.AddressOf(plain.RemoteEndPoint);
        try
        {
            if (await IsTlsAsync(plain))
                await ServeSecureAsync(plain, address, http);
            else if (allowsPlain)
                await http(plain);
            else
                await plain.Transport.Output.WriteAsync(NoPlainText);
        }
        catch (Exception e) when (e is AuthenticationException or TimeoutException)
        {
            refusals.OnRefused(address, $"HTTPS: {e.Message}");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException)
        {
            // The caller has disconnected, or was silent for too long.
        }
    }

    private async Task<bool> IsTlsAsync(ConnectionContext plain)
    {
        using var timeout = new CancellationTokenSource(security.Options.HandshakeTimeout);
        var first = (await plain.Transport.Input.ReadAtLeastAsync(1, timeout.Token)).Buffer;
        var isTls = !first.IsEmpty && ConnectionSecurity.IsTls(first.FirstSpan[0]);
        plain.Transport.Input.AdvanceTo(first.Start);
        return isTls;
    }

    private async Task ServeSecureAsync(ConnectionContext plain, string address, ConnectionDelegate http)
    {
        await using var connection = await security.AcceptAsync(plain, keepsPath: true);
        using var counted = connected.Admit(connection);
        var isUser = connection.Subject is not null && (OfClients is null || await OfClients.AcceptsAsync(connection, address));
        connection.Features.Set(new HttpsConnection(isUser ? connection.Subject : null));
        await http(connection);
    }
}
