using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quoll.Core;
using KnownClient = Quoll.Core.Requests.Client;

namespace Quoll.Testing.Hosting;

/// <summary>The server's side of a client's connection. <see cref="ClientStream"/> reports what the client does. Everything here runs on
/// the loop.</summary>
/// <param name="loop">The ensemble's loop.</param>
/// <param name="server">The client's server.</param>
/// <param name="fault">The replies and messages to lose.</param>
/// <param name="reading">Resumes clients that wait for data.</param>
/// <param name="delay">The delay in each direction.</param>
internal sealed class MemoryConnection(
    EventLoop loop, ServerProcess server, ReplyFault fault, PipeScheduler reading, Func<TimeSpan> delay) : IParked
{
    /// <summary>The longest frame that a server accepts by default (<c>jute.maxbuffer</c>).</summary>
    private const int MaxFrame = 0xfffff;

    /// <summary>The server reads no more requests while more bytes than this wait for the client, as a real server does.</summary>
    private const int MaxUnread = 1024 * 1024;

    /// <summary>The connection breaks if more bytes than this wait for the client.</summary>
    private const int BreaksAbove = 16 * 1024 * 1024;

    /// <summary>The client's writes wait while more bytes than this wait for the server.</summary>
    private const int MaxUntaken = 64 * 1024;

    private readonly Wire _toServer = new(loop, delay);
    private readonly Wire _toClient = new(loop, delay);
    private readonly List<byte> _inbox = [];
    private readonly Pipe _output =
        new(new PipeOptions(readerScheduler: reading, pauseWriterThreshold: 0, useSynchronizationContext: false));

    private KnownClient? _client;
    private int _lostXid;
    private bool _losesReply;
    private bool _closing;
    private long _unread;
    private long _untaken;

    /// <summary>The bytes for the client. They end normally if the server closes the connection, and with an exception if it
    /// breaks.</summary>
    public PipeReader Output => _output.Reader;

    /// <summary>True if the connection is closed. Later writes are lost.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>True if the client must wait before it writes more.</summary>
    public bool IsFull => _untaken > MaxUntaken && !IsClosed;

    public void Open()
    {
        server.Add(this);
        _toServer.Send(() => server.Do(peer =>
        {
            if (!IsClosed)
                _client = peer.OnConnected("127.0.0.1", this);
        }));
    }

    /// <summary>The client has written something.</summary>
    public void OnWritten(byte[] bytes)
    {
        if (IsClosed)
            return;
        _untaken += bytes.Length;
        _toServer.Send(() =>
        {
            if (IsClosed)
                return;
            _inbox.AddRange(bytes);
            server.Do(_ => Feed());
        });
    }

    /// <summary>The client has read something.</summary>
    public void OnRead(int count)
    {
        _unread -= count;
        if (_client is { IsFull: true } && _unread <= MaxUnread)
            server.Do(NotifyCapacity);
    }

    private void NotifyCapacity(QuorumPeer peer)
    {
        if (_client is not { } client || _unread > MaxUnread)
            return;
        client.IsFull = false;
        peer.OnClientCapacity(client);
        Feed();
    }

    /// <summary>The client has closed the connection. Its earlier writes arrive first.</summary>
    public void OnClosedByClient() => _toServer.Send(() => End(broken: false));

    public void Feed()
    {
        while (!IsClosed && !_closing && _client is { } client && server.Peer is { } peer && _inbox.Count >= 4)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(CollectionsMarshal.AsSpan(_inbox));
            if (length is < 0 or > MaxFrame)
            {
                End(broken: true);
                return;
            }

            if (_inbox.Count < 4 + length)
                return;
            if (_unread > MaxUnread)
                return;   // OnRead continues once the client has read
            if (peer.Outbox.Clients.IsFull || !peer.Accepts(client))
            {
                server.Park(this);
                return;
            }

            if (fault.LosesMessage())
            {
                Break();
                return;
            }

            var frame = CollectionsMarshal.AsSpan(_inbox).Slice(4, length);
            if (fault.Strikes(frame, isFirst: client.SessionId == 0, out var xid))
                (_losesReply, _lostXid) = (true, xid);
            peer.OnFrame(client, frame);
            _inbox.RemoveRange(0, 4 + length);
            _untaken -= 4 + length;
            server.Drain();
        }
    }

    /// <summary>The server sends whole frames.</summary>
    public void Send(ReadOnlySpan<byte> frames)
    {
        if (IsClosed)
            return;
        var lost = fault.FindLost(frames);
        if (lost < 0 && _losesReply)
            lost = ReplyFault.Find(frames, _lostXid);
        if (lost >= 0)
        {
            Deliver(frames[..lost]);
            Break();
            return;
        }

        _unread += frames.Length;
        _client?.IsFull = _unread > MaxUnread;
        if (_unread > BreaksAbove)
            Break();
        else
            Deliver(frames);
    }

    /// <summary>The server closes the connection. Bytes that it has sent arrive first.</summary>
    public void CloseWhenSent()
    {
        _closing = true;
        _toClient.Send(() => End(broken: false));
    }

    /// <summary>Breaks the connection. Bytes that have not arrived are lost.</summary>
    public void Break() => End(broken: true);

    /// <summary>The server has stopped, and its peer no longer exists.</summary>
    public void OnServerEnded(bool broken)
    {
        _client = null;
        if (broken)
            End(broken: true);
        else
            CloseWhenSent();
    }

    private void Deliver(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        var copy = bytes.ToArray();
        _toClient.Send(() =>
        {
            // The pipe has no threshold, so this never waits.
            if (!IsClosed)
                _ = _output.Writer.WriteAsync(copy).AsTask();
        });
    }

    private void End(bool broken)
    {
        if (IsClosed)
            return;
        IsClosed = true;
        _output.Writer.Complete(broken ? ConnectionReset() : null);
        server.Remove(this);
        if (_client is { } client)
            loop.Soon(server.InThisLife(() => server.Do(peer => peer.OnClosed(client))));
        _client = null;
    }

    public static IOException ConnectionReset()
    {
        var cause = new SocketException((int)SocketError.ConnectionReset);
        return new IOException(cause.Message, cause);
    }
}
