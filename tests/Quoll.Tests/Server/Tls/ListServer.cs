using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quoll.Tests.Server.Tls;

/// <summary>A web server on loopback that has one revocation list.</summary>
internal sealed class ListServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private int _requests;

    public ListServer()
    {
        _listener.Start();
        _ = AcceptAsync(_stop.Token);
    }

    public string Address => $"http://{_listener.LocalEndpoint}/list";

    /// <summary>The extension of a certificate that names this server.</summary>
    public X509Extension Extension => CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([Address]);

    /// <summary>While this is null, requests get no answer.</summary>
    public byte[]? List { get; set; }

    public int Requests => _requests;

    /// <summary>Completes when a request hangs.</summary>
    public TaskCompletionSource Hangs { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _listener.Dispose();
    }

    private async Task AcceptAsync(CancellationToken stop)
    {
        while (true)
            _ = AnswerAsync(await _listener.AcceptTcpClientAsync(stop), stop);
    }

    private async Task AnswerAsync(TcpClient client, CancellationToken stop)
    {
        using var reader = new StreamReader(client.GetStream());
        while (await reader.ReadLineAsync(stop) is { Length: > 0 })
            continue;
        Interlocked.Increment(ref _requests);
        if (List is { } list)
        {
            byte[] answer = [.. Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {list.Length}\r\n\r\n"), .. list];
            await client.GetStream().WriteAsync(answer, stop);
        }
        else
        {
            Hangs.TrySetResult();
            await reader.ReadToEndAsync(stop);
        }

        client.Dispose();
    }
}
