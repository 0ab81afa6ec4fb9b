using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quoll.Hosting.Clients;
using Quoll.Protocol.Platform;
using Quoll.Server.Loop;

namespace Quoll.Server.Epoll;

/// <summary>
/// A client's connection that a <see cref="Poller"/> reads: once for each event, and not again before the peer has
/// taken the frames. Meanwhile TCP slows the client down.
/// </summary>
internal sealed class EpollConnection(AcceptedSocket socket, PeerLoop loop, string address)
    : ClientConnection(socket, loop, address), IPolled
{
    /// <summary>A client that reads fast must not keep the sending thread from the others.</summary>
    private const int BytesAtOnce = 1024 * 1024;

    private const int SendFlags = Libc.DontWait | Libc.NoSignal;

    private readonly SafeHandle _handle = socket.Socket.SafeHandle;
    private readonly Poller _poller = socket.Poller;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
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
        Post(ChannelEvent.Opened);
        try
        {
            _poller.Add(_handle, this);
            return _released.Task;
        }
        catch (IOException)
        {
            Post(ChannelEvent.Closed);
            throw;
        }
    }

    public void OnReady(Readiness readiness)
    {
        if (_awaitsRoom && (readiness & (Readiness.Writable | Readiness.Broken)) != 0)
        {
            _awaitsRoom = false;
            Report(ChannelEvent.Flushed);
        }

        if (readiness == Readiness.Writable)
            return;
        var before = Interlocked.CompareExchange(ref _reading, Reading.FeedingWithMore, Reading.Feeding);
        if (before == Reading.Polling)
            Read(endFollows: (readiness & (Readiness.Ended | Readiness.Broken)) != 0);
    }

    public override WriteResult Write(ReplyQueue replies)
    {
        for (var left = BytesAtOnce; left > 0 && replies.Length > 0;)
        {
            var bytes = replies.Peek(left);
            var sent = (int)Libc.Send(_handle, bytes, bytes.Length, SendFlags);
            if (sent < 0)
                return Libc.LastError == Libc.WouldBlock ? WriteResult.Blocked : WriteResult.Failed;
            replies.Remove(sent);
            left = sent < bytes.Length ? 0 : left - sent;
        }

        return replies.Length == 0 ? WriteResult.All : WriteResult.Blocked;
    }

    // The room may have come before the flag was set.
    public override void AwaitRoom()
    {
        _awaitsRoom = true;
        _poller.Rearm(_handle);
    }

    public override void ResumeReceiving()
    {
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

    protected override void OnAborted()
    {
        Context.Abort();
        _poller.Rearm(_handle);
    }

    private void Read(bool endFollows)
    {
        var scratch = _poller.Scratch;
        var count = Accepted.IsAborted ? 0 : (int)Libc.Receive(_handle, scratch, scratch.Length, Libc.DontWait);
        if (count > 0)
        {
            _reading = count == scratch.Length || endFollows ? Reading.FeedingWithMore : Reading.Feeding;
            Requests.Append(scratch.AsSpan(0, count));
            if (_poller.SharesReads && IsOnlyReads() && Loop.TryRead(this))
                ResumeReceiving();
            else
                Report(ChannelEvent.Received);
        }
        else if (count == 0 || Libc.LastError != Libc.WouldBlock)
        {
            _poller.Remove(_handle);
            Report(ChannelEvent.Closed);
        }
    }
}
