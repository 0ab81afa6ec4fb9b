using Quoll.Storage;

namespace Quoll.Server.Epoll;

/// <summary>A poller's socket as a stream: for handshakes, four-letter words and connections between servers.</summary>
internal sealed class PolledStream(PolledSocket socket) : ForwardStream
{
    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        socket.RetryAsync(() => socket.ReceiveReported(buffer.Span), cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        Math.Max(socket.Send(buffer.Span), 0) is var sent && sent == buffer.Length
            ? default
            : WriteRestAsync(buffer[sent..], cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async ValueTask WriteRestAsync(ReadOnlyMemory<byte> rest, CancellationToken stop)
    {
        while (!rest.IsEmpty)
            rest = rest[await socket.RetryAsync(() => socket.Send(rest.Span), stop)..];
    }
}
