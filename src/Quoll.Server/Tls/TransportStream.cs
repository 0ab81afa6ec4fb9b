using System.Buffers;
using System.IO.Pipelines;

namespace Quoll.Server.Tls;

/// <summary>The bytes of a connection, as the stream that <see cref="System.Net.Security.SslStream"/> and clients need.</summary>
internal class TransportStream(IDuplexPipe transport) : Stream
{
    /// <summary>The handshake that is in progress; null once the connection is secure.</summary>
    public HandshakePermit? Handshake { get; set; }

    /// <summary>While this is set, received bytes bypass the input pipe.</summary>
    public MemoryTls? Memory { get; set; }

    /// <summary>While this is true, written bytes go to <see cref="Memory"/>, and bypass the output pipe.</summary>
    public bool WritesToMemory { get; set; }

    /// <summary>While this is true, written bytes wait for a later write.</summary>
    public bool DefersFlush { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Memory is { } memory ? memory.OnReadAsync(buffer) : ReadPipeAsync(buffer, cancellationToken);

    private async ValueTask<int> ReadPipeAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var input = transport.Input;
        var result = await (Handshake is { } handshake ? handshake.ReadAsync(input) : input.ReadAsync(cancellationToken));
        if (result.IsCanceled)
            throw new OperationCanceledException();

        // A client that has left while it waited for its permit needs no answer.
        if (Handshake is not null && result.IsCompleted)
            throw new IOException("the other side has closed the connection during the TLS handshake");

        // With an empty buffer, the caller only waits for bytes.
        var taken = result.Buffer.Slice(0, Math.Min(buffer.Length, result.Buffer.Length));
        taken.CopyTo(buffer.Span);

        // The pipe reuses the segments at once, so take their length before.
        var count = (int)taken.Length;
        input.AdvanceTo(taken.End);
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // MemoryTls encrypts by Write, so this would be the answer to a record, out of order with the others.
        if (WritesToMemory)
            throw new IOException("TLS renegotiation is not supported");
        if (DefersFlush)
        {
            transport.Output.Write(buffer.Span);
            return;
        }

        var flush = await transport.Output.WriteAsync(buffer, cancellationToken);
        if (flush.IsCompleted)
            throw new IOException("the other side has closed the connection");
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer) =>
        MemoryTls.OnWrite(WritesToMemory ? buffer : throw new NotSupportedException());

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
