using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quoll.Tools.StatusClient;

/// <summary>A server's answer to a four-letter word; or null, and why there is none.</summary>
internal readonly record struct WordAnswer(string? Text, string Why)
{
    /// <summary>The two sides have no TLS in common, or one has refused the other's certificate.</summary>
    public bool HandshakeFailed { get; init; }

    /// <summary>After such a failure: says that the server's certificate has expired, or is not valid yet.</summary>
    public string? Invalidity { get; init; }
}

/// <summary>Sends a four-letter word to a server.</summary>
internal static class FourLetterWord
{
    /// <summary>The reason if the server has closed the connection before it had read all bytes.</summary>
    public const string Reset = "it has reset the connection";

    public const string TimedOut = "timed out after 2 s";

    private const int Max = 128 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the server's answer; null and the reason if it does not answer within two seconds.</summary>
    /// <param name="server">The server, as host:port.</param>
    /// <param name="word">The four-letter word.</param>
    /// <param name="tls">The options for TLS; null to connect without it.</param>
    /// <param name="stop">Cancels the request.</param>
    /// <param name="dialer">The dialer of a survey; null for a single request.</param>
    public static Task<WordAnswer> AskAsync(
        string server, string word, Func<SslClientAuthenticationOptions>? tls, CancellationToken stop,
        OrderedDialer? dialer = null) =>
        AskAsync(late => OpenAsync(dialer ?? new OrderedDialer(), server, tls, late), word, stop);

    /// <summary>The same, for a caller that opens the connection itself.</summary>
    public static async Task<WordAnswer> AskAsync(
        Func<CancellationToken, Task<Stream>> open, string word, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(Timeout);
        try
        {
            await using var stream = await open(end.Token);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(word), end.Token);
            var (answer, buffer) = (new MemoryStream(), new byte[4096]);
            while (answer.Length < Max && await stream.ReadAsync(buffer, end.Token) is > 0 and var count)
                answer.Write(buffer, 0, count);
            return answer.Length < Max
                ? new(Encoding.UTF8.GetString(answer.ToArray()), "")
                : new(null, $"its reply reached the size limit of {Max >> 20} MB");
        }
        catch (IOException e) when (
            e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            return new(null, Reset);
        }
        catch (Exception e) when (
            e is SocketException or IOException or AuthenticationException
            || (e is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return e switch
            {
                AuthenticationException => new(null, e.GetBaseException().Message)
                {
                    HandshakeFailed = true,
                    Invalidity = e.Data[nameof(WordAnswer.Invalidity)] as string,
                },
                OperationCanceledException => new(null, TimedOut),
                _ => new(null, e.Message),
            };
        }
    }

    /// <summary>True if the port answers a TLS handshake with a certificate. The handshake is then aborted.</summary>
    public static async Task<bool> SpeaksTlsAsync(string server, CancellationToken stop)
    {
        var hasCertificate = false;
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = new()
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
                TrustMode = X509ChainTrustMode.CustomRootTrust,
            },
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            {
                hasCertificate |= certificate is not null;
                return false;
            },

            // With TLS 1.2, a server that demands a certificate ends the handshake before its own is validated.
            LocalCertificateSelectionCallback = (_, _, _, certificate, _) =>
            {
                hasCertificate |= certificate is not null;
                return null!;
            },
        };
        await AskAsync(server, "srvr", () => options, stop);
        return hasCertificate;
    }

    /// <summary>Connects to a server, given as host:port.</summary>
    public static async Task<Stream> OpenAsync(
        OrderedDialer dialer, string server, Func<SslClientAuthenticationOptions>? tls, CancellationToken stop)
    {
        var colon = server.LastIndexOf(':');
        var host = server[..colon].Trim('[', ']');
        var port = int.Parse(server[(colon + 1)..], CultureInfo.InvariantCulture);
        var plain = await dialer.ConnectAsync(host, port, stop);
        if (tls is null)
            return plain;
        var stream = new SslStream(plain);
        string? invalidity = null;
        try
        {
            var options = tls();
            options.TargetHost = host;
            if (options.RemoteCertificateValidationCallback is { } validate)
            {
                options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                {
                    invalidity = InvalidityOf(certificate, DateTime.UtcNow);
                    return validate(sender, certificate, chain, errors);
                };
            }

            await stream.AuthenticateAsClientAsync(options, stop);
            return stream;
        }
        catch (Exception e)
        {
            e.Data[nameof(WordAnswer.Invalidity)] = invalidity;
            await stream.DisposeAsync();
            throw;
        }
    }

    private static string? InvalidityOf(X509Certificate? certificate, DateTime now) => certificate switch
    {
        X509Certificate2 shown when shown.NotAfter.ToUniversalTime() is var ends && ends < now =>
            $"its certificate expired on {ends:u}",
        X509Certificate2 shown when shown.NotBefore.ToUniversalTime() is var begins && begins > now =>
            $"its certificate is not valid before {begins:u}",
        _ => null,
    };
}
