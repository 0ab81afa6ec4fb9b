using System.IO.Pipelines;
using Quoll.Storage;

namespace Quoll.Server.Epoll;

/// <summary>
/// A poller's socket as a stream and as pipes, for TLS handshakes and for words over TLS. Unlike Kestrel's pipes, these
/// read only on request, so that a poller can take the socket over. They continue on the thread pool.
/// </summary>
internal sealed class PolledStream(AcceptedSocket socket) : ForwardStream, IDuplexPipe
{
    public PipeReader Input => field ??= PipeReader.Create(this, new(leaveOpen: true));

    public PipeWriter Output => field ??= PipeWriter.Create(this, new(leaveOpen: true));

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        socket.RetryAsync(() => socket.Receive(buffer.Span), cancellationToken);

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
            buffer = buffer[await socket.RetryAsync(() => socket.Send(buffer.Span), cancellationToken)..];
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
