using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quoll.Protocol.Platform;
using Quoll.Server.Loop;

namespace Quoll.Server.Epoll;

/// <summary>
/// A client's connection that a <see cref="Poller"/> reads: once for each event, and not again before the peer has
/// taken the frames. Meanwhile TCP slows the client down.
/// </summary>
internal sealed class EpollConnection(AcceptedSocket socket, PeerLoop loop, string address, int maxFrame)
    : ClientConnection(socket, loop, address, maxFrame), IPolled
{
    private const int PartsAtOnce = 64;
    private const int SendFlags = Libc.DontWait | Libc.NoSignal;

    private readonly SafeHandle _handle = socket.Socket.SafeHandle;
    private readonly Poller _poller = socket.Poller;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[]? _buffer;   // rented while the peer has not taken all bytes
    private int _filled;
    private volatile Reading _reading;
    private volatile bool _awaitsRoom;

    private enum Reading
    {
        /// <summary>The poller owns the buffer.</summary>
        Polling,

        /// <summary>The loop owns it.</summary>
        Feeding,

        /// <summary>The same, and the socket has more, for which no further event may come.</summary>
        FeedingWithMore,
    }

    private AcceptedSocket Accepted => (AcceptedSocket)Context;

    /// <summary>Serves the connection until it ends.</summary>
    /// <exception cref="IOException">The system cannot watch another socket.</exception>
    public Task RunAsync()
    {
        Loop.Post(new Input(InputKind.Opened, this));
        try
        {
            _poller.Add(_handle, this);
            return _released.Task;
        }
        catch (IOException)
        {
            Loop.Post(new Input(InputKind.Closed, this));
            throw;
        }
    }

    public void OnReady(Readiness readiness)
    {
        if (_awaitsRoom && (readiness & (Readiness.Writable | Readiness.Broken)) != 0)
        {
            _awaitsRoom = false;
            Report(SendProgress.Flushed);
        }

        if (readiness == Readiness.Writable)
            return;
        var before = Interlocked.CompareExchange(ref _reading, Reading.FeedingWithMore, Reading.Feeding);
        if (before == Reading.Polling)
            Read(endFollows: (readiness & (Readiness.Ended | Readiness.Broken)) != 0);
    }

    public override WriteResult Write(ReplyQueue replies)
    {
        while (replies.Parts is { IsEmpty: false } parts)
        {
            var sent = parts is [{ Bytes: var only }]
                ? Libc.Send(_handle, only.Span, only.Length, SendFlags)
                : SendTogether(parts[..Math.Min(parts.Length, PartsAtOnce)]);
            if (sent < 0)
                return Libc.LastError == Libc.WouldBlock ? WriteResult.Blocked : WriteResult.Failed;
            replies.Remove(sent);

            // The socket is full. If its client reads fast, it must not keep this thread from the others.
            if (replies.Parts.Length > Math.Max(parts.Length - PartsAtOnce, 0))
                return WriteResult.Blocked;
        }

        return WriteResult.All;
    }

    // The room may have come before the flag was set.
    public override void AwaitRoom()
    {
        _awaitsRoom = true;
        _poller.Rearm(_handle);
    }

    protected override void OnTaken()
    {
        var rest = Untaken.FirstSpan;
        if (rest.IsEmpty)
            ReplaceBuffer(null);
        else if (rest.Length < _filled)
            rest.CopyTo(_buffer);
        _filled = rest.Length;
        Receive(default);
        if (Interlocked.Exchange(ref _reading, Reading.Polling) == Reading.FeedingWithMore)
            _poller.Rearm(_handle);
    }

    protected override void OnReleased() => _released.SetResult();

    protected override bool TryEndSending()
    {
        Accepted.Shutdown(SocketShutdown.Send);
        return true;
    }

    protected override void Finish() => Accepted.Shutdown(SocketShutdown.Both);

    protected override void OnAborted() => _poller.Rearm(_handle);

    private void Read(bool endFollows)
    {
        var scratch = _poller.Scratch;
        var count = Accepted.IsAborted ? 0 : (int)Libc.Receive(_handle, scratch, scratch.Length, Libc.DontWait);
        if (count > 0)
        {
            _reading = count == scratch.Length || endFollows ? Reading.FeedingWithMore : Reading.Feeding;
            Append(scratch.AsSpan(0, count));
            if (_poller.SharesReads && IsOnlyReads() && Loop.TryRead(this))
                OnTaken();
            else
                Loop.Enqueue(new Input(InputKind.Received, this));
        }
        else if (count == 0 || Libc.LastError != Libc.WouldBlock)
        {
            _poller.Remove(_handle);
            ReplaceBuffer(null);
            Loop.Enqueue(new Input(InputKind.Closed, this));
        }
    }

    // The buffer grows with the bytes that arrive, and not by the length that a client announces.
    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_buffer is null || _buffer.Length - _filled < bytes.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(_filled + bytes.Length);
            _buffer.AsSpan(0, _filled).CopyTo(larger);
            ReplaceBuffer(larger);
        }

        bytes.CopyTo(_buffer.AsSpan(_filled));
        _filled += bytes.Length;
        Receive(new ReadOnlySequence<byte>(_buffer!, 0, _filled));
    }

    private void ReplaceBuffer(byte[]? next)
    {
        if (_buffer is not null)
            ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = next;
    }

    private unsafe nint SendTogether(ReadOnlySpan<ReplyPart> parts)
    {
        var vectors = stackalloc Libc.Vector[parts.Length];
        return PinAndSend(parts, new Libc.Message { Vectors = vectors });
    }

    // Each level keeps one part in its place until the call returns.
    private unsafe nint PinAndSend(ReadOnlySpan<ReplyPart> parts, Libc.Message message)
    {
        if (parts.IsEmpty)
            return Libc.SendMessage(_handle, message, SendFlags);
        fixed (byte* start = parts[0].Bytes.Span)
        {
            message.Vectors[message.Count++] = new Libc.Vector((nint)start, parts[0].Bytes.Length);
            return PinAndSend(parts[1..], message);
        }
    }
}
