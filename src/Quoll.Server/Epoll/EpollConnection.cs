using System.Buffers;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Hosting.Clients;
using Quoll.Server.Loop;
using Quoll.Server.Tls;

namespace Quoll.Server.Epoll;

/// <summary>
/// A client's connection that a <see cref="Poller"/> reads: once for each event, and not again before the peer has
/// taken the frames. Meanwhile TCP slows the client down.
/// </summary>
internal sealed class EpollConnection(ConnectionContext context, PolledSocket socket, PeerLoop loop, string address)
    : ClientConnection(context, loop, address), IPolled
{
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Reading _reading;
    private volatile bool _awaitsRoom;
    private MemoryTls? _tls;
    private RecordSender? _records;

    private enum Reading
    {
        /// <summary>The poller owns the buffer.</summary>
        Polling,

        /// <summary>The loop owns it.</summary>
        Feeding,

        /// <summary>The same, and the socket has more, for which no further event may come.</summary>
        FeedingWithMore,

        /// <summary>TLS may hold requests that came with the handshake.</summary>
        AfterHandshake,
    }

    /// <summary>Null without TLS.</summary>
    public RecordBuffers? Buffers { get; init; }

    public override long CountedBytes => base.CountedBytes + (Buffers?.Bytes ?? 0);

    public override bool HasUnseenBytes =>
        !IsClosed && (socket.Socket.Poll(0, SelectMode.SelectRead) || _reading != Reading.Polling);

    public override bool HasUnseenRoom => !IsClosed && socket.Socket.Poll(0, SelectMode.SelectWrite);

    protected override bool HasUnseenEnd => _tls is { HasEnded: true } || base.HasUnseenEnd;

    /// <summary>Serves the connection until it ends.</summary>
    /// <param name="first">With TLS: the bytes that were read from its pipe.</param>
    public Task RunAsync(ReadOnlySequence<byte> first = default)
    {
        if (Context is SecureConnection secure)
        {
            Arrived.Append(first.ToArray());
            (_tls, _reading) = (secure.LeavePipes(), Reading.AfterHandshake);
            _records = new RecordSender(socket, _tls, Buffers!, Loop.Clients.Memory);
        }

        Post(ChannelEvent.Opened);
        socket.ServeBy(this);
        return _released.Task;
    }

    public void OnReady(Readiness readiness)
    {
        if (_awaitsRoom && (readiness & (Readiness.Writable | Readiness.Broken)) != 0)
        {
            _awaitsRoom = false;
            Report(ChannelEvent.Flushed);
        }

        if (_reading == Reading.AfterHandshake)
            OnReceived(default, hasMore: true);
        if (readiness == Readiness.Writable)
            return;
        var before = Interlocked.CompareExchange(ref _reading, Reading.FeedingWithMore, Reading.Feeding);
        if (before == Reading.Polling)
            Read(endFollows: (readiness & (Readiness.Ended | Readiness.Broken)) != 0);
    }

    public override WriteResult Write(ReplyQueue replies, int share)
    {
        var result = _records?.Write(replies, share) ?? WritePlain(replies, share);

        // Otherwise each slow reader would get one more reply than its socket takes, and keep it in the server's memory.
        var isFull = result == WriteResult.All && Loop.Clients.Memory.IsTight
            && !socket.Socket.Poll(0, SelectMode.SelectWrite);
        return isFull ? WriteResult.Blocked : result;
    }

    // The room may have come before the flag was set.
    public override void AwaitRoom()
    {
        _awaitsRoom = true;
        socket.Poller.Rearm(socket);
    }

    public override void ResumeReceiving()
    {
        if (Interlocked.Exchange(ref _reading, Reading.Polling) == Reading.FeedingWithMore)
            socket.Poller.Rearm(socket);
    }

    protected override void OnReleased()
    {
        _records?.End();
        _released.SetResult();
    }

    // With TLS, close_notify follows when the connection is released.
    protected override void Finish() => socket.Shutdown(_tls is null ? SocketShutdown.Both : SocketShutdown.Receive);

    protected override void OnAborted() => Context.Abort();

    private WriteResult WritePlain(ReplyQueue replies, int share)
    {
        while (share > 0 && replies.Length > 0)
        {
            var parts = replies.PeekParts(share, out var length);
            var joined = parts.IsEmpty ? replies.Peek(share) : [];
            (var sent, length) = parts.IsEmpty
                ? (socket.Send(joined), joined.Length)
                : (socket.SendTogether(parts), length);
            if (sent < 0)
                return sent == PolledSocket.WouldBlock ? WriteResult.Blocked : WriteResult.Failed;
            replies.Remove(sent);
            share = sent < length ? 0 : share - sent;
        }

        return replies.Length == 0 ? WriteResult.All : WriteResult.Blocked;
    }

    private void Read(bool endFollows)
    {
        var scratch = socket.Poller.Scratch.AsMemory(0, Buffers?.ReadLengthFor(Window, _tls!.Pending) ?? Window);
        var count = _tls is { HasEnded: true } ? 0 : socket.Receive(scratch.Span);
        if (count > 0 && Buffers?.TryReceive(_tls!.Pending + count) == false)
        {
            Aborted ??= (CloseReason.NoMemoryForRequest, 0);
            socket.Abort();
            count = PolledSocket.Failed;
        }

        if (count > 0 && !IsClosed)
        {
            OnReceived(scratch[..count], hasMore: count == scratch.Length || endFollows);
        }
        else if (count == 0 && OwesReplies)
        {
            Report(ChannelEvent.HalfClosed);
        }
        else if (count != PolledSocket.WouldBlock)
        {
            socket.ServeBy(null);
            Report(ChannelEvent.Closed);
        }
    }

    private void OnReceived(ReadOnlyMemory<byte> bytes, bool hasMore)
    {
        _reading = hasMore ? Reading.FeedingWithMore : Reading.Feeding;
        if (_tls is null)
            Arrived.Append(bytes.Span);
        else
            _tls.Decrypt(bytes, Arrived);

        if (!hasMore && _tls is { Pending: 0 })
            Buffers!.OnDrained();

        if (_tls is { HasFailed: true })
            Aborted ??= (CloseReason.InvalidRecord, 0);

        // The poller then reports the socket again, and the connection ends after these requests.
        if (_tls is { HasEnded: true })
            socket.Shutdown(SocketShutdown.Receive);
        if (socket.Poller.SharesReads && IsOnlyReads() && Loop.TryRead(this))
            ResumeReceiving();
        else
            Report(ChannelEvent.Received);
    }
}
