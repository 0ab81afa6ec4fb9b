using System.Buffers;
using System.IO.Pipelines;
using Quoll.Storage;

namespace Quoll.Testing.Hosting;

/// <summary>The client's side of a connection. It behaves as a socket's stream does, including its errors.</summary>
internal sealed class ClientStream(EventLoop loop, MemoryConnection connection) : ForwardStream
{
    private int _disposed;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ThrowIfDisposed();
        ReadResult result;
        try
        {
            result = await connection.Output.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            throw MemoryConnection.ConnectionReset();   // a new exception for each reader
        }

        ThrowIfDisposed();
        var count = (int)Math.Min(result.Buffer.Length, buffer.Length);
        var read = result.Buffer.Slice(0, count);
        read.CopyTo(buffer.Span);
        connection.Output.AdvanceTo(read.End);
        if (count > 0)
            loop.Do(() => connection.OnRead(count));
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ThrowIfDisposed();
        cancellationToken.ThrowIfCancellationRequested();
        var bytes = buffer.ToArray();
        var wasClosed = true;
        loop.Do(() =>
        {
            wasClosed = connection.HasEnded;
            connection.OnWritten(bytes);
        });
        if (wasClosed)
            throw MemoryConnection.ConnectionReset();
        await loop.Ask(connection.UntilRoomAsync).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            loop.Do(connection.OnClosedByClient);
            connection.Output.CancelPendingRead();
        }

        base.Dispose(disposing);
    }

    private void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_disposed != 0, this);
}
