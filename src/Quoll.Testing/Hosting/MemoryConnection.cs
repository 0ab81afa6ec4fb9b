using System.IO.Pipelines;
using System.Net.Sockets;
using Quoll.Core;
using Quoll.Hosting.Clients;
using KnownClient = Quoll.Core.Clients.Client;

namespace Quoll.Testing.Hosting;

/// <summary>The server's side of a client's connection. <see cref="ClientStream"/> reports what the client does. Everything here runs on
/// the loop.</summary>
/// <param name="loop">The ensemble's loop.</param>
/// <param name="server">The client's server.</param>
/// <param name="fault">The replies and messages to lose.</param>
/// <param name="clients">Resumes clients that wait for data or for room. A test's clock waits for its work.</param>
/// <param name="delay">The delay in each direction.</param>
internal sealed class MemoryConnection(
    EventLoop loop, ServerProcess server, ReplyFault fault, PipeScheduler clients, Func<TimeSpan> delay)
    : ClientChannel(server.Clients)
{
    /// <summary>As a socket's buffers do, the connection takes so many bytes that the client has not read.</summary>
    private const int MaxUnread = 1024 * 1024;

    /// <summary>The client's writes wait while more bytes than this wait for the server.</summary>
    private const int MaxUntaken = 64 * 1024;

    private readonly int _life = server.Life;
    private readonly Wire _toServer = new(loop, delay);
    private readonly Wire _toClient = new(loop, delay);
    private readonly FrameBuffer _inbox = new();
    private readonly FrameBuffer _outbox = new();
    private readonly Pipe _output =
        new(new PipeOptions(readerScheduler: clients, pauseWriterThreshold: 0, useSynchronizationContext: false));

    private TaskCompletionSource? _room;
    private int _lostXid;
    private bool _losesReply;
    private bool _awaitsRoom;
    private long _unread;
    private long _untaken;

    /// <summary>The bytes for the client. They end normally if the server closes the connection, and with an exception if it
    /// breaks.</summary>
    public PipeReader Output => _output.Reader;

    /// <summary>True if the connection is closed. Later writes are lost.</summary>
    public bool HasEnded { get; private set; }

    private bool IsBackedUp => _untaken > MaxUntaken && !HasEnded;

    /// <summary>Completes when the client may write more.</summary>
    public Task UntilRoomAsync() => IsBackedUp ? (_room ??= new()).Task : Task.CompletedTask;

    public void Open()
    {
        server.Add(this);
        _toServer.Send(() => InTurn(() =>
        {
            if (!HasEnded)
                Report(ChannelEvent.Opened);
        }));
    }

    /// <summary>The client has written something.</summary>
    public void OnWritten(byte[] bytes)
    {
        _untaken += bytes.Length;
        _toServer.Send(() => InTurn(() =>
        {
            _inbox.Append(bytes);
            ResumeReceiving();
        }));
    }

    /// <summary>The client has read something.</summary>
    public void OnRead(int count)
    {
        _unread -= count;
        if (!_awaitsRoom || _unread >= MaxUnread)
            return;
        _awaitsRoom = false;
        InTurn(() => Report(ChannelEvent.Flushed));
    }

    /// <summary>The client has closed the connection. Its earlier writes arrive first.</summary>
    public void OnClosedByClient() => _toServer.Send(() => End(broken: false));

    /// <summary>Breaks the connection. Bytes that have not arrived are lost.</summary>
    public void Break() => End(broken: true);

    /// <summary>The server has stopped, and its peer no longer exists.</summary>
    public void OnServerEnded(bool broken)
    {
        if (broken)
            Break();
        else
            Finish();
    }

    public override KnownClient Connect(QuorumPeer peer) => peer.OnConnected("127.0.0.1", this);

    // One request at a time, so that the numbers of the messages do not depend on how the client groups its writes.
    public override void ResumeReceiving()
    {
        if (!IsReceiving || HasEnded || _inbox.Bytes.IsEmpty)
            return;
        var isWhole = Requests.Bytes.IsEmpty && _inbox.HasFrame;
        var count = isWhole ? sizeof(int) + _inbox.Frame.Length : _inbox.Bytes.Length;
        Arrived.Append(_inbox.Bytes[..count]);
        _inbox.Remove(count);
        _untaken -= count;
        ResumeWriter();
        Report(ChannelEvent.Received);
    }

    public override void OnRequest(ReadOnlySpan<byte> frame)
    {
        if (fault.LosesMessage())
            Break();
        else if (fault.Strikes(frame, isFirst: Client!.SessionId == 0, out var xid))
            (_losesReply, _lostXid) = (true, xid);
    }

    public override WriteResult Write(ReplyQueue replies, int share)
    {
        while (replies.Length > 0 && _unread < MaxUnread && !HasEnded)
        {
            var bytes = replies.Peek(MaxUnread);
            _outbox.Append(bytes);
            replies.Remove(bytes.Length);
            SendWholeFrames();
        }

        return replies.Length == 0 ? WriteResult.All : WriteResult.Blocked;
    }

    public override void AwaitRoom() => _awaitsRoom = true;

    protected override void Finish() => _toClient.Send(() => End(broken: false));

    protected override void OnAborted() => Break();

    private void InTurn(Action what)
    {
        if (_life == server.Life)
            server.Do(_ => what());
    }

    private void ResumeWriter()
    {
        if (IsBackedUp || _room is not { } room)
            return;
        _room = null;
        clients.Schedule(_ => room.SetResult(), null);
    }

    private void SendWholeFrames()
    {
        List<byte> whole = [];
        for (; _outbox.HasFrame; _outbox.RemoveFrame())
            whole.AddRange(_outbox.Bytes[..(sizeof(int) + _outbox.Frame.Length)]);
        var frames = whole.ToArray();
        _unread += frames.Length;
        if (fault.FindLost(frames) >= 0 || (_losesReply && ReplyFault.Find(frames, _lostXid) >= 0))
            Break();
        else if (frames.Length > 0)
            _toClient.Send(() => Deliver(frames));
    }

    // The pipe has no threshold, so this never waits.
    private void Deliver(byte[] frames)
    {
        if (!HasEnded)
            _ = _output.Writer.WriteAsync(frames).AsTask();
    }

    private void End(bool broken)
    {
        if (HasEnded)
            return;
        HasEnded = true;
        ResumeWriter();
        Enter(ChannelState.Closed);
        _output.Writer.Complete(broken ? ConnectionReset() : null);
        server.Remove(this);
        if (Client is not null)
            loop.Soon(() => InTurn(() => Report(ChannelEvent.Closed)));
    }

    public static IOException ConnectionReset()
    {
        var cause = new SocketException((int)SocketError.ConnectionReset);
        return new IOException(cause.Message, cause);
    }
}
