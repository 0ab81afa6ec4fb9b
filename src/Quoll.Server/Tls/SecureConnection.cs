using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Quoll.Server.Tls;

/// <summary>A connection that TLS protects, on top of a plain one.</summary>
internal sealed class SecureConnection : ConnectionContext, IDuplexPipe
{
    private const int Record = TlsStream.MaxRecord;

    private static readonly TimeSpan GoodbyeTimeout = TimeSpan.FromSeconds(10);
    private readonly ConnectionContext _plain;
    private readonly TlsStream _stream;

    public SecureConnection(ConnectionContext plain, TlsStream stream)
    {
        (_plain, _stream) = (plain, stream);
        ConnectionId = plain.ConnectionId;
        RemoteEndPoint = plain.RemoteEndPoint;
        LocalEndPoint = plain.LocalEndPoint;
        Input = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: Record, leaveOpen: true, useZeroByteReads: true));
        Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: Record, leaveOpen: true));
        Transport = this;
    }

    /// <summary>The other side has made the connection.</summary>
    public bool WasAccepted => _stream.IsServer;

    /// <summary>The certificate that the other side has shown, if any.</summary>
    public X509Certificate2? Certificate => _stream.TrustedCertificate;

    /// <summary>That certificate and its CAs, if the handshake has kept them.</summary>
    public IReadOnlyList<X509Certificate2>? Path => _stream.Path;

    /// <summary>The subject of that certificate, as Java writes it; null if it is empty, as all such would be the same.</summary>
    public string? Subject => Certificate is { } certificate && JavaName.Of(certificate) is { Length: > 0 } name ? name : null;

    /// <inheritdoc cref="TlsCost.OfCertificates"/>
    public long CostOfCertificates => _stream.CostOfCertificates;

    /// <summary>The bytes that the memory account has for a client's TLS, without buffers for large records.</summary>
    public long CountedBytes { get; set; }

    /// <summary>The connection has sent a four-letter word, or still may. It is then no client's.</summary>
    public bool MayBeWord { get; set; }

    public ConnectionContext Plain => _plain;

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public override IDuplexPipe Transport { get; set; }

    public override string ConnectionId { get; set; }

    public override IFeatureCollection Features => _plain.Features;

    public override IDictionary<object, object?> Items { get => _plain.Items; set => _plain.Items = value; }

    public override CancellationToken ConnectionClosed { get => _plain.ConnectionClosed; set => _plain.ConnectionClosed = value; }

    /// <inheritdoc cref="TlsStream.EndRecordsWithFrames"/>
    public void EndRecordsWithFrames() => _stream.EndRecordsWithFrames();

    /// <summary>Like <see cref="LeaveInput"/>, but the caller also sends to the socket from now on.</summary>
    public MemoryTls LeavePipes()
    {
        _stream.Transport.WritesToMemory = true;
        return LeaveInput(ownBuffer: null);
    }

    /// <summary>Frees the input, from which the caller has taken all. It reads the socket from now on.</summary>
    /// <param name="ownBuffer">See <see cref="MemoryTls"/>.</param>
    public MemoryTls LeaveInput(byte[]? ownBuffer)
    {
        var unread = _plain.Transport.Input.TryRead(out var read) ? read.Buffer.ToArray() : [];
        _plain.Transport.Input.Complete();
        Input.Complete();
        return _stream.Transport.Memory = new MemoryTls(_stream, unread, ownBuffer);
    }

    public override void Abort(ConnectionAbortedException abortReason) => _plain.Abort(abortReason);

    /// <summary>
    /// Sends the remaining bytes, and TLS's notice of the end: without it, the other side could not distinguish the end from an attack.
    /// </summary>
    public override async ValueTask DisposeAsync()
    {
        try
        {
            await SayGoodbyeAsync().WaitAsync(GoodbyeTimeout);
        }
        catch (Exception e)
            when (e is IOException or OperationCanceledException or InvalidOperationException or TimeoutException or NotSupportedException
                or System.Security.Cryptography.CryptographicException)
        {
            // The connection has ended already, or the other side does not read what was sent before.
            _plain.Abort();
        }

        await _stream.DisposeAsync();

        // The server disposes the connections that it accepts.
        if (!WasAccepted)
            await _plain.DisposeAsync();
        await base.DisposeAsync();
    }

    private async Task SayGoodbyeAsync()
    {
        _stream.Transport.WritesToMemory = false;
        await Output.CompleteAsync();
        await Input.CompleteAsync();
        await _stream.ShutdownAsync();
    }
}
