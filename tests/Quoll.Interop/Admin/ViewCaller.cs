using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Quoll.Tools.Survey;

namespace Quoll.Interop.Admin;

/// <summary>Sends the questions of a console to one server of a <see cref="TlsSite"/>.</summary>
internal sealed class ViewCaller(TlsSite site, int asked)
{
    /// <summary>The parameters with which a server describes the superuser.</summary>
    public static string Superuser => $"viewer=x509,super&revoked={RevokedReport.None.Fingerprint}";

    // This shares no code with the server, because servers of different versions must agree on the proof.
    public static string Sign(string question, int asked, int minutesAgo = 0)
    {
        var key = HMACSHA256.HashData(Encoding.UTF8.GetBytes(TlsSite.Secret), "quoll: questions between servers"u8);
        var minute = (DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60) - minutesAgo;
        var proof = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{asked} {minute} {question}"));
        return $"{question}&proof={Convert.ToHexStringLower(proof)}";
    }

    /// <inheritdoc cref="SendAsync"/>
    public Task<string> AskAsync(string question, string? key, string from = "127.0.9.99") =>
        SendAsync($"view {question}\n", key, from);

    /// <param name="text">The word and its argument.</param>
    /// <param name="key">The file of the caller's certificate; null to connect without TLS.</param>
    /// <param name="from">The caller's address. By default, it is that of no member.</param>
    public async Task<string> SendAsync(string text, string? key, string from = "127.0.9.99")
    {
        var server = site.Servers[asked - 1];
        using var socket = new TcpClient(new IPEndPoint(IPAddress.Parse(from), 0));
        await socket.ConnectAsync(server.EndPoint);
        await using Stream stream = key is null ? socket.GetStream() : new SslStream(socket.GetStream());
        if (stream is SslStream secure)
        {
            var options = site.Authority.Trusted(key)();
            options.TargetHost = $"{server.Place.Address}";
            await secure.AuthenticateAsClientAsync(options);
        }

        await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync();
    }
}
