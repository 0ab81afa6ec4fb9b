using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.TestKit;

/// <summary>A stream that delivers the server's messages frame by frame.</summary>
/// <param name="socket">The connection to the server.</param>
/// <param name="losesReply">Gets the type of each request; true closes the connection in place of its reply.</param>
/// <param name="deliver">Gets a frame and its request's type; returns the frame to deliver, or null to close.</param>
internal sealed class FrameStream(Socket socket, Func<OpCode, bool> losesReply, Func<OpCode?, byte[], byte[]?> deliver)
    : NetworkStream(socket, ownsSocket: true)
{
    private readonly ConcurrentDictionary<int, (OpCode Kind, bool IsLost)> _asked = [];
    private readonly List<byte> _sending = [];
    private ReadOnlyMemory<byte> _unread;
    private bool _hasGreeted;
    private bool _isGreeted;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty && !await ReadFrameAsync(cancellationToken))
            return 0;
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _sending.AddRange(buffer.Span);
        while (_sending.Count >= 4)
        {
            var bytes = _sending.ToArray();
            var length = 4 + BodyLength(bytes);
            if (bytes.Length < length)
                break;
            OnRequest(bytes.AsSpan(4, length - 4));
            _sending.RemoveRange(0, length);
        }

        await base.WriteAsync(buffer, cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // An invalid length, such as a four-letter word, is passed on without a body.
    private static int BodyLength(byte[] header) =>
        BinaryPrimitives.ReadInt32BigEndian(header) is > 0 and < 1 << 26 and var length ? length : 0;

    private void OnRequest(ReadOnlySpan<byte> frame)
    {
        if (!_hasGreeted || frame.Length < 8)
        {
            _hasGreeted = true;
            return;
        }

        var kind = (OpCode)BinaryPrimitives.ReadInt32BigEndian(frame[4..]);
        _asked[BinaryPrimitives.ReadInt32BigEndian(frame)] = (kind, losesReply(kind));
    }

    private async ValueTask<bool> ReadFrameAsync(CancellationToken cancellation)
    {
        var header = new byte[4];
        if (!await FillAsync(header, cancellation))
            return false;
        var frame = new byte[BodyLength(header)];
        if (!await FillAsync(frame, cancellation))
            return false;
        var passed = frame;
        if (_isGreeted && frame.Length >= 4)
        {
            var isAnswer = _asked.TryRemove(BinaryPrimitives.ReadInt32BigEndian(frame), out var asked);
            passed = asked.IsLost ? null : deliver(isAnswer ? asked.Kind : null, frame);
        }

        _isGreeted = true;
        if (passed is null)
        {
            await DisposeAsync();
            return false;
        }

        _unread = frame.Length == 0 ? header : new Bytes().Buffer(passed).ToArray();
        return true;
    }

    private async ValueTask<bool> FillAsync(Memory<byte> rest, CancellationToken cancellation)
    {
        while (!rest.IsEmpty && await base.ReadAsync(rest, cancellation) is > 0 and var read)
            rest = rest[read..];
        return rest.IsEmpty;
    }
}
