using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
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

    /// <summary>The connection has had its share of this turn, and some frames wait for the next.</summary>
    Later,
}

/// <summary>
/// A client's connection. Its transport receives; the loop splits the bytes into frames, passes them to the peer and
/// sends the replies. Replies that a slow client does not read wait here, up to a bound. Meanwhile the server takes no
/// further requests from it.
/// </summary>
internal abstract class ClientConnection(ConnectionContext context, PeerLoop loop, string address, int maxFrame)
    : IReplyOutput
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

    private ReadOnlySequence<byte> _received;
    private RequestMeter _meter = new((uint)Guid.NewGuid().GetHashCode());
    private int _used;   // bytes of the first segment that the peer has taken
    private bool _closing;
    private bool _closed;
    private bool _lingers;   // the client closes last
    private bool _awaitsRelease;   // the connection has ended, but a thread may still send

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

    /// <summary>The time since which the server waits for the client to take bytes, or to close.</summary>
    public Instant WaitsSince { get; set; }

    /// <summary>Replies have waited for the client at the end of the last turn that had some.</summary>
    public bool IsBehind { get; set; }

    /// <summary>A request of this connection has had to wait for the rate limit.</summary>
    public bool WasPaused { get; set; }

    /// <summary>On the loop's list of connections to flush.</summary>
    public bool Touched { get; set; }

    public double RequestsPerSecond => _meter.RateAt(RequestMeter.Now);

    public bool HasWaitingReplies => Replies.IsBlocked && Replies.Waiting > 0;

    /// <summary>Null for a connection within the process.</summary>
    public Socket? Socket => context.Features.Get<IConnectionSocketFeature>()?.Socket;

    /// <summary>The client reads replies more slowly than the server produces them.</summary>
    public bool IsFull =>
        Replies.Waiting is > 0 and var waiting && (waiting > MaxWaitingWhenRead || loop.Memory.IsOverBudget);

    protected PeerLoop Loop => loop;

    protected ConnectionContext Context => context;

    /// <summary>The server discards further requests.</summary>
    protected bool IsClosing => _closing;

    protected bool IsClosed => _closed;

    /// <summary>The received bytes that the peer needs again, because they are no whole frame.</summary>
    protected ReadOnlySequence<byte> Untaken => _received.Slice(_closing ? _received.Length : _used);

    private ReplySender Replies => field ??= new ReplySender(this, loop.Memory);

    /// <summary>
    /// Beside other readers: answers the received requests. False if the peer has to run for some of them, which it then finds here.
    /// </summary>
    public bool TryRead(QuorumPeer peer, SharedReads reads)
    {
        var bytes = _received.FirstSpan;
        var now = PeerLoop.Now;
        AdvanceMeter();
        while (!_closing && !_closed && !IsFull && bytes.Length - _used >= sizeof(int))
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(bytes[_used..]);
            if (length >= 0 && bytes.Length - _used - sizeof(int) < length)
                return length <= maxFrame;
            if (length < 0 || !peer.TryRead(reads, Client!, bytes.Slice(_used + sizeof(int), length), now))
                return false;
            Count(bytes.Slice(_used + sizeof(int), length));
            _used += sizeof(int) + length;
        }

        return !_closing && !_closed && !IsFull;
    }

    /// <summary>On the loop: passes the received frames to the peer, as far as the peer accepts them.</summary>
    public Fed Feed(QuorumPeer peer)
    {
        // Replies of this step count as waiting, too, but reach this connection only at the end of the step.
        var answers = peer.Outbox.Clients;
        var max = answers.Size + MaxWaitingWhenRead;
        AdvanceMeter();
        for (var frames = 0; !_closing && !_closed; frames++)
        {
            // Nearly every frame lies in one segment. If one does not, drop the bytes before it.
            var segment = _received.FirstSpan[_used..];
            if (segment.IsEmpty && _received.IsSingleSegment)
                break;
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
            if (frames == FramesAtOnce || (frames > 0 && answers.IsFull) || answers.Size > max)
                return Fed.Later;
            if (IsFull || answers.IsFull || !peer.Accepts(Client!))
                return Fed.Blocked;
            Give(peer, length);
        }

        OnTaken();
        return Fed.All;
    }

    /// <summary>On the loop: adds the bytes of an effect to those that its thread sends after the turn.</summary>
    public void Send(in ClientEffect effect, ReadOnlyMemory<byte> lane)
    {
        if (_closed)
            return;
        var part = new ReplyPart(effect.Shared?.Memory ?? lane.Slice(effect.Offset, effect.Length), effect.Shared);
        if (Replies.Copied > MaxWaiting || !Replies.TryAdd(part))
            AbortAsTooSlow();
    }

    /// <summary>On the loop: closes the connection once all replies are sent.</summary>
    /// <param name="lingers">The client may still send. A reset would make it drop replies that have arrived.</param>
    public void CloseWhenSent(bool lingers)
    {
        _closing = true;
        _lingers |= lingers;
        WaitsSince = PeerLoop.Now;
    }

    /// <summary>On the loop: nothing more is added in this turn.</summary>
    public void Complete(ReplyBatch batch)
    {
        Touched = false;
        Replies.Complete(batch, isAwaited: _closing && !_closed);
        if (!_closing || _closed || !Replies.IsIdle)
            return;
        if (_lingers && TryEndSending())
            return;
        _closed = true;
        Finish();
    }

    /// <summary>On the loop: the connection has ended.</summary>
    public void OnClosed()
    {
        _closed = _awaitsRelease = true;
        DropReplies();
    }

    /// <summary>On the loop: something has happened to what was sent after an earlier turn.</summary>
    public void OnProgress(SendProgress progress)
    {
        if (_closed)
        {
            DropReplies();
        }
        else if (progress == SendProgress.Flushed)
        {
            Replies.OnFlushed();
            WaitsSince = PeerLoop.Now;
        }
        else if (progress == SendProgress.Overflowed)
        {
            AbortAsTooSlow();
        }
        else if (progress == SendProgress.Failed)
        {
            Abort();
        }
    }

    /// <summary>On the loop: ends the connection at once.</summary>
    public void Abort()
    {
        _closing = _closed = true;
        DropReplies();
        context.Abort();
        OnAborted();
    }

    /// <summary>On the loop: ends the connection, and logs that its client does not read.</summary>
    public void AbortAsTooSlow()
    {
        if (!_closed)
            loop.OnTooSlow(this);
        Abort();
    }

    public abstract WriteResult Write(ReplyQueue replies);

    public abstract void AwaitRoom();

    /// <summary>The caller runs the loop afterwards.</summary>
    public void Report(SendProgress progress) => loop.Enqueue(new Input(InputKind.Sent, this, (long)progress));

    /// <summary>On the loop: the peer has taken all whole frames, so the transport may receive again.</summary>
    protected abstract void OnTaken();

    /// <summary>On the loop: no thread uses the connection any more.</summary>
    protected abstract void OnReleased();

    /// <summary>On the loop: ends the sending half. False if the transport has no halves.</summary>
    protected abstract bool TryEndSending();

    /// <summary>On the loop: all replies are sent, and the transport ends the connection in order.</summary>
    protected abstract void Finish();

    /// <summary>On the loop: the transport must stop waiting for the client.</summary>
    protected abstract void OnAborted();

    private static int LengthOf(ReadOnlySequence<byte> bytes, int offset)
    {
        var segment = bytes.FirstSpan;
        if (segment.Length - offset >= 4)
            return BinaryPrimitives.ReadInt32BigEndian(segment[offset..]);
        Span<byte> four = stackalloc byte[4];
        bytes.Slice(offset, 4).CopyTo(four);
        return BinaryPrimitives.ReadInt32BigEndian(four);
    }

    protected static bool HasWholeFrame(ReadOnlySequence<byte> bytes) =>
        bytes.Length >= 4 && bytes.Length - 4 >= LengthOf(bytes, 0);

    // True for a few whole frames that all are reads. Only then it is worth to look whether they can be answered beside others. All frames
    // lie in one segment, but for rare ones.
    protected bool IsOnlyReads()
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

    protected void Receive(ReadOnlySequence<byte> bytes)
    {
        _received = bytes;
        _used = 0;
    }

    private void Give(QuorumPeer peer, int length)
    {
        var segment = _received.FirstSpan;
        if (segment.Length - _used - 4 >= length)
        {
            Count(segment.Slice(_used + 4, length));
            peer.OnFrame(Client!, segment.Slice(_used + 4, length));
            _used += 4 + length;
            return;
        }

        var whole = ArrayPool<byte>.Shared.Rent(length);
        _received.Slice(_used + 4, length).CopyTo(whole);
        Count(whole.AsSpan(0, length));
        peer.OnFrame(Client!, whole.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(whole);
        Receive(_received.Slice(_used + 4 + length));
    }

    private void AdvanceMeter()
    {
        var now = RequestMeter.Now;
        _meter.Advance(now);
        loop.Samples.Advance(now);
    }

    private void Count(ReadOnlySpan<byte> frame)
    {
        var shift = loop.Samples.Shift;
        if (_meter.Count(shift))
            loop.Samples.Add(new RequestSample(RequestMeter.Now, Client!.SessionId, Address, 1 << shift), frame);
    }

    private void DropReplies()
    {
        if (!Replies.TryDrop() || !_awaitsRelease)
            return;
        _awaitsRelease = false;
        OnReleased();
    }
}
