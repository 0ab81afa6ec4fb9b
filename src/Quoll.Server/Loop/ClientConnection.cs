using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Sasl;
using Quoll.Server.Tls;

namespace Quoll.Server.Loop;

/// <summary>The result of passing a connection's received bytes to the peer.</summary>
internal enum Fed
{
    All,

    /// <summary>Some frames wait until the client reads its replies, or until the peer accepts them.</summary>
    Blocked,

    /// <summary>Some frames wait for the next batch of inputs.</summary>
    Later,
}

/// <summary>
/// A client's connection. Its own task reads from the socket; the loop splits the bytes into frames, passes them to the peer and sends the
/// replies. Replies that a slow client does not read wait here, up to a bound. Meanwhile the server takes no further requests from it.
/// </summary>
internal sealed class ClientConnection(ConnectionContext context, PeerLoop loop, string address, int maxFrame) : IValueTaskSource
{
    /// <summary>
    /// Bytes of replies and events that may wait for a client that does not read. Beyond that, the server closes the connection.
    /// </summary>
    private const int MaxWaiting = 16 * 1024 * 1024;

    /// <summary>
    /// Bytes that may wait while the server still takes requests: a client that reads a long reply sends pings meanwhile.
    /// </summary>
    private const int MaxWaitingWhenRead = 1024 * 1024;

    /// <summary>Frames taken from one connection before others have their turn.</summary>
    private const int FramesAtOnce = 100;

    /// <summary>Bytes of a frame's length, the request's number, and its operation.</summary>
    private const int HeaderLength = 3 * sizeof(int);

    private readonly PipeReader _input = context.Transport.Input;
    private ManualResetValueTaskSourceCore<bool> _taken = new() { RunContinuationsAsynchronously = true };
    private ReadOnlySequence<byte> _received;
    private int _used;   // bytes of the first segment that the peer has taken
    private bool _closing;
    private bool _closed;
    private HalfClose? _halfClose;   // the client closes last
    private bool _endsWhenSent;   // a thread still sends, so the pipes must exist

    public string Address { get; } = address;

    /// <summary>
    /// The subject of the client's certificate; null if it has shown none, or one without a subject. With Apache's server, all owners of
    /// such certificates have the same identity.
    /// </summary>
    public string? Subject { get; } = (context as SecureConnection)?.Subject;

    public bool IsSecure { get; } = context is SecureConnection;

    /// <summary>The identities of a user who has signed in by HTTP; null for other clients.</summary>
    public ProvedIdentity[]? Identities { get; init; }

    /// <summary>The peer's record of this client; set by the loop.</summary>
    public Core.Requests.Client? Client { get; set; }

    /// <summary>The client's login by Kerberos; null before it begins one.</summary>
    public KerberosServerLogin? Login { get; set; }

    public System.Net.EndPoint? RemoteEndPoint => context.RemoteEndPoint;

    /// <summary>The time at which the connection opened.</summary>
    public Instant Opened { get; } = PeerLoop.Now;

    /// <summary>The time at which the peer closed the connection, or at which the client last took bytes after that.</summary>
    public Instant ClosingSince { get; private set; }

    /// <summary>On the loop's list of connections to flush.</summary>
    public bool Touched { get; set; }

    private ReplySender Replies => field ??= new ReplySender(context.Transport.Output, Report);

    /// <summary>The client reads replies more slowly than the server produces them.</summary>
    public bool IsFull => Replies.Waiting > MaxWaitingWhenRead;

    /// <summary>Reads until the connection ends, starting with the bytes already read.</summary>
    public async Task RunAsync(ReadOnlySequence<byte> first)
    {
        loop.Post(new Input(InputKind.Opened, this));
        try
        {
            Receive(first);
            while (true)
            {
                if (!IsOnlyReads() || !loop.TryRead(this))
                {
                    _taken.Reset();
                    loop.Post(new Input(InputKind.Received, this));
                    await new ValueTask(this, _taken.Version);
                }

                _input.AdvanceTo(_closing ? _received.End : _received.GetPosition(_used), _received.End);
                if (_closed)
                    return;
                // Read until the input ends, not until the connection is reported closed: the server processes requests sent before the
                // end.
                var result = await _input.ReadAsync();
                if (result.IsCanceled || (result.IsCompleted && (_closing || !HasWholeFrame(result.Buffer))))
                    return;
                Receive(result.Buffer);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            // The client disconnected.
        }
        finally
        {
            // The loop writes to the pipes, so they must exist until it has handled this input.
            _taken.Reset();
            loop.Post(new Input(InputKind.Closed, this));
            await new ValueTask(this, _taken.Version);
        }
    }

    /// <summary>
    /// Beside other readers: answers the received requests. False if the peer has to run for some of them, which it then finds here.
    /// </summary>
    public bool TryRead(QuorumPeer peer, SharedReads reads)
    {
        var bytes = _received.FirstSpan;
        var now = PeerLoop.Now;
        while (!_closing && !_closed && !IsFull && bytes.Length - _used >= sizeof(int))
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(bytes[_used..]);
            if (length >= 0 && bytes.Length - _used - sizeof(int) < length)
                return length <= maxFrame;
            if (length < 0 || !peer.TryRead(reads, Client!, bytes.Slice(_used + sizeof(int), length), now))
                return false;
            _used += sizeof(int) + length;
        }

        return !_closing && !_closed && !IsFull;
    }

    /// <summary>On the loop: passes the received frames to the peer, as far as the peer accepts them.</summary>
    public Fed Feed(QuorumPeer peer)
    {
        // Replies of this step count as waiting, too, but reach this connection only at the end of the step.
        var answers = peer.Outbox.Clients.Bytes;
        var max = answers.Length + MaxWaitingWhenRead;
        for (var frames = 0; !_closing && !_closed; frames++)
        {
            // Nearly every frame lies in one segment. If one does not, drop the bytes before it.
            var segment = _received.FirstSpan[_used..];
            if (segment.Length < 4 || segment.Length - 4 < BinaryPrimitives.ReadInt32BigEndian(segment))
                Receive(_received.Slice(_used));
            var rest = _received.Length - _used;
            if (rest < 4)
                break;
            var length = LengthOf(_received, _used);
            if (length < 0 || length > maxFrame)
            {
                loop.OnTooLong(this, length);
                Abort();
                break;
            }

            if (rest - 4 < length)
                break;
            if (frames == FramesAtOnce || peer.Outbox.Clients.IsFull || answers.Length > max)
                return Fed.Later;
            if (IsFull || !peer.Accepts(Client!))
                return Fed.Blocked;
            Give(peer, length);
        }

        _taken.SetResult(true);
        return Fed.All;
    }

    /// <summary>On the loop: adds bytes to those that its thread sends after the turn.</summary>
    public void Send(ReplyBatch batch, ReadOnlyMemory<byte> bytes)
    {
        if (_closed)
            return;
        if (Replies.Waiting > MaxWaiting)
            AbortAsTooSlow();
        else
            Replies.Add(batch, bytes);
    }

    /// <summary>On the loop: closes the connection once all replies are sent.</summary>
    /// <param name="lingers">The client may still send. A reset would make it drop replies that have arrived.</param>
    public void CloseWhenSent(bool lingers)
    {
        _closing = true;
        _halfClose ??= lingers ? HalfClose.Of(context) : null;
        ClosingSince = PeerLoop.Now;
    }

    /// <summary>On the loop: nothing more is added in this turn.</summary>
    public void Complete(ReplyBatch batch)
    {
        Touched = false;
        if (_closed)
            Replies.Drop();
        Replies.Complete(batch, isAwaited: _closing && !_closed);
        if (!_closing || _closed || !Replies.IsIdle)
            return;
        if (_halfClose is null)
            Finish();
        else
            _halfClose.Begin();
    }

    /// <summary>On the loop: the connection has ended.</summary>
    public void OnClosed()
    {
        _closed = true;
        _endsWhenSent = Replies.Await();
        if (!_endsWhenSent)
            _taken.SetResult(true);
    }

    /// <summary>On the loop: something has happened to what was sent after an earlier turn.</summary>
    public void OnProgress(SendProgress progress)
    {
        if (progress == SendProgress.Flushed)
        {
            Replies.OnFlushed();
            ClosingSince = PeerLoop.Now;
        }
        else if (_endsWhenSent)
        {
            _endsWhenSent = false;
            _taken.SetResult(true);
        }
        else if (progress == SendProgress.Failed && !_closed)
        {
            Abort();
        }
    }

    /// <summary>Ends the connection at once.</summary>
    public void Abort()
    {
        _closing = true;
        _closed = true;
        context.Abort();
        _input.CancelPendingRead();
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _taken.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _taken.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.GetResult(short token) => _taken.GetResult(token);

    private static int LengthOf(ReadOnlySequence<byte> bytes, int offset)
    {
        var segment = bytes.FirstSpan;
        if (segment.Length - offset >= 4)
            return BinaryPrimitives.ReadInt32BigEndian(segment[offset..]);
        Span<byte> four = stackalloc byte[4];
        bytes.Slice(offset, 4).CopyTo(four);
        return BinaryPrimitives.ReadInt32BigEndian(four);
    }

    private static bool HasWholeFrame(ReadOnlySequence<byte> bytes) =>
        bytes.Length >= 4 && bytes.Length - 4 >= LengthOf(bytes, 0);

    // True for a few whole frames that all are reads. Only then it is worth to look whether they can be answered beside others. All frames
    // lie in one segment, but for rare ones.
    private bool IsOnlyReads()
    {
        if (!_received.IsSingleSegment || Client is null)
            return false;
        var bytes = _received.FirstSpan;
        for (var frames = 0; bytes.Length >= HeaderLength; frames++)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(bytes);
            var op = (OpCode)BinaryPrimitives.ReadInt32BigEndian(bytes[(2 * sizeof(int))..]);
            if (length < 2 * sizeof(int) || length > maxFrame || frames == FramesAtOnce || !SharedReads.MayAnswer(op))
                return false;
            if (length > bytes.Length - sizeof(int))
                return frames > 0;
            bytes = bytes[(sizeof(int) + length)..];
        }

        return true;
    }

    private void Receive(ReadOnlySequence<byte> bytes)
    {
        _received = bytes;
        _used = 0;
    }

    private void Give(QuorumPeer peer, int length)
    {
        var segment = _received.FirstSpan;
        if (segment.Length - _used - 4 >= length)
        {
            peer.OnFrame(Client!, segment.Slice(_used + 4, length));
            _used += 4 + length;
            return;
        }

        var whole = ArrayPool<byte>.Shared.Rent(length);
        _received.Slice(_used + 4, length).CopyTo(whole);
        peer.OnFrame(Client!, whole.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(whole);
        Receive(_received.Slice(_used + 4 + length));
    }

    // The thread that sends looks at the inbox again; the one on which a slow client has answered does not.
    private void Report(SendProgress progress)
    {
        var input = new Input(InputKind.Sent, this, (long)progress);
        if (progress == SendProgress.Flushed)
            loop.Post(input);
        else
            loop.Enqueue(input);
    }

    private void AbortAsTooSlow()
    {
        loop.OnTooSlow(this);
        Abort();
    }

    private void Finish()
    {
        _closed = true;
        context.Transport.Output.Complete();
        _input.CancelPendingRead();
    }
}
