using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quoll.Interop.Admin;

/// <summary>Sends requests to a port for HTTP or HTTPS, as curl would.</summary>
internal sealed class WebCaller : IDisposable
{
    private readonly HttpClient _http;

    /// <param name="port">The port.</param>
    /// <param name="trust">The file of the server's authority; null for plain HTTP.</param>
    /// <param name="key">The file of the caller's key and certificate; null for none.</param>
    /// <param name="host">The server's name or address.</param>
    public WebCaller(int port, string? trust = null, string? key = null, string host = "localhost")
    {
        var tls = new SslClientAuthenticationOptions();
        if (trust is not null)
        {
            tls.CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust };
            tls.CertificateChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            tls.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(trust);
        }

        if (key is not null)
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(key), null, offline: true);
        _http = new HttpClient(new SocketsHttpHandler { SslOptions = tls })
        {
            BaseAddress = new Uri($"{(trust is null ? "http" : "https")}://{host}:{port}"),
        };
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Returns the status 0 if the server ends the connection without an answer.</summary>
    public async Task<(int Status, string Text)> AskAsync(string path, string? user = null, string method = "GET", string? json = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Headers.ConnectionClose = true;
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        if (user is not null)
            request.Headers.TryAddWithoutValidation("Authorization", user);
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            return ((int)response.StatusCode, Encoding.Latin1.GetString(await response.Content.ReadAsByteArrayAsync()));
        }
        catch (HttpRequestException e) when (e.HttpRequestError != HttpRequestError.ConnectionError)
        {
            return (0, e.Message);
        }
    }

    public async Task<int> StatusAsync(string path, string? user = null) => (await AskAsync(path, user)).Status;
}
