using System.Diagnostics;
using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quoll.Protocol;

namespace Quoll.Tools.StatusClient;

/// <summary>A server's answer to a four-letter word; or null, and why there is none.</summary>
internal readonly record struct WordAnswer(Contact Contact, string? Text, string Why)
{
    /// <summary>After a failed handshake: says that the certificate has expired, or is not valid yet.</summary>
    public string? Invalidity { get; init; }

    /// <summary>The TLS handshake was completed.</summary>
    public bool WasSecured { get; init; }
}

/// <summary>Sends four-letter words to servers, which are given as host:port.</summary>
/// <param name="Tls">The options for TLS; null to connect without it.</param>
internal sealed record FourLetterWord(Func<SslClientAuthenticationOptions>? Tls)
{
    /// <summary>This is short, because each dead machine delays a survey by it.</summary>
    public static readonly TimeSpan ShortLimit = TimeSpan.FromSeconds(2);

    /// <summary>A server that has accepted the connection lives, and gets the time of any request.</summary>
    public static readonly TimeSpan UsualLimit = TimeSpan.FromSeconds(10);

    private const int Max = 128 << 20;

    /// <summary>The time for the connection and the answer.</summary>
    public TimeSpan Limit { get; init; } = UsualLimit;

    /// <summary>The part of <see cref="Limit"/> that the connection may take.</summary>
    public TimeSpan ConnectLimit { get; init; } = ShortLimit;

    /// <summary>
    /// The time for the lookup of a name, before <see cref="Limit"/> begins; null if that includes the lookup. By
    /// default, a resolver waits 5 s for each of two dead name servers before it asks the third.
    /// </summary>
    public TimeSpan? LookupLimit { get; init; } = TimeSpan.FromSeconds(12);

    /// <summary>A session that proves the caller's identities must connect through this, like the words.</summary>
    public OrderedDialer Dialer { get; init; } = new();

    /// <summary>Returns why the caller refuses the server after the handshake; null if it accepts the server.</summary>
    public Func<CancellationToken, Task<string?>>? AfterHandshake { get; init; }

    public static string WhyLate(TimeSpan limit) =>
        $"it accepted the connection, but timed out after {limit.TotalSeconds:0.###} s";

    /// <summary>Applies a user's timeout, if there is one. It includes the lookup.</summary>
    public FourLetterWord Within(TimeSpan? timeout) =>
        timeout is { } limit ? this with { Limit = limit, ConnectLimit = limit, LookupLimit = null } : this;

    /// <summary>Without a word, this only checks that the port accepts a connection.</summary>
    public async Task<WordAnswer> AskAsync(string server, string? word, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(LookupLimit ?? ConnectLimit);
        var began = Stopwatch.GetTimestamp();
        var (isConnected, isSecured, invalidity) = (false, false, default(string));
        try
        {
            var addresses = await Dialer.Resolve(HostOf(server), end.Token);
            if (LookupLimit is not null)
            {
                end.CancelAfter(ConnectLimit);
                began = Stopwatch.GetTimestamp();
            }

            await using var plain = await Dialer.ConnectToAsync(addresses, HostOf(server), PortOf(server), end.Token);
            if (word is null)
                return new(Contact.Answered, "", "");
            isConnected = true;
            end.CancelAfter(TimeSpan.FromTicks(Math.Max((Limit - Stopwatch.GetElapsedTime(began)).Ticks, 0)));
            await using var stream = await SecureAsync(plain, server, seen => invalidity = seen, end.Token);
            (isSecured, invalidity) = (Tls is not null, null);
            return AfterHandshake is not null && await AfterHandshake(end.Token) is { } refusal
                ? new(Contact.Distrusted, null, refusal)
                : await ExchangeAsync(stream, word, end.Token) with { WasSecured = isSecured };
        }
        catch (Exception e) when (
            e is SocketException or IOException or AuthenticationException
            || (e is OperationCanceledException && !stop.IsCancellationRequested))
        {
            var (contact, why) = Explain(e, isConnected);
            return new(contact, null, why) { Invalidity = invalidity, WasSecured = isSecured };
        }
    }

    /// <summary>True if the port answers a TLS handshake with a certificate. The handshake is then aborted.</summary>
    public async Task<bool> SpeaksTlsAsync(string server, CancellationToken stop)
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
        await (this with { Tls = () => options }).AskAsync(server, "srvr", stop);
        return hasCertificate;
    }

    /// <summary>Connects to a server, for a caller that reads a long answer itself.</summary>
    public async Task<Stream> OpenAsync(string server, CancellationToken stop) =>
        await SecureAsync(await Dialer.ConnectAsync(HostOf(server), PortOf(server), stop), server, _ => { }, stop);

    private static string HostOf(string server) => server[..server.LastIndexOf(':')].Trim('[', ']');

    private static async Task<WordAnswer> ExchangeAsync(Stream stream, string word, CancellationToken stop)
    {
        await stream.WriteAsync(Encoding.ASCII.GetBytes(word), stop);
        var (answer, buffer) = (new MemoryStream(), new byte[4096]);
        while (answer.Length < Max && await stream.ReadAsync(buffer, stop) is > 0 and var count)
            answer.Write(buffer, 0, count);
        return answer.Length switch
        {
            0 => new(Contact.Closed, null, stream is SslStream
                ? "it closes the connection, and may have refused this client's certificate"
                : "it closes the connection; its port may need TLS (--client-configuration)"),
            < Max => new(Contact.Answered, Encoding.UTF8.GetString(answer.ToArray()), ""),
            _ => new(Contact.Late, null, $"its reply reached the size limit of {Max >> 20} MB"),
        };
    }

    private (Contact, string Why) Explain(Exception e, bool isConnected) => e switch
    {
        UnfinishedLookupException => (Contact.Unreached, e.Message),
        OperationCanceledException => isConnected
            ? (Contact.Late, WhyLate(Limit))
            : (Contact.Unreached, $"the connection timed out after {ConnectLimit.TotalSeconds:0.###} s"),
        _ when !isConnected => (Contact.Refused, e.Message),
        _ when TlsAlert.In(e) is { } alert =>
            (Contact.Rejected, $"it has refused this client's certificate or TLS settings ({alert})"),
        AuthenticationException => (Contact.Distrusted, e.GetBaseException().Message),
        _ => (Contact.Reset, e.InnerException is SocketException ? "it has reset the connection" : e.Message),
    };

    private static int PortOf(string server) =>
        int.Parse(server[(server.LastIndexOf(':') + 1)..], CultureInfo.InvariantCulture);

    private async Task<Stream> SecureAsync(Stream plain, string server, Action<string?> onCheck, CancellationToken stop)
    {
        if (Tls is null)
            return plain;
        var stream = new SslStream(plain);
        try
        {
            var options = Tls();
            options.TargetHost = HostOf(server);
            if (options.RemoteCertificateValidationCallback is { } validate)
            {
                options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                {
                    onCheck(InvalidityOf(certificate, DateTime.UtcNow));
                    return validate(sender, certificate, chain, errors);
                };
            }

            await stream.AuthenticateAsClientAsync(options, stop);
            return stream;
        }
        catch
        {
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
