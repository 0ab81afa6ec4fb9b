using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quoll.Interop.Crash;

/// <summary>The server's reply to a request.</summary>
internal sealed record Reply(long Zxid, int Error, ReadOnlyMemory<byte> Body);

/// <summary>How long a client waits for a connection and for a reply; null waits without a limit.</summary>
internal sealed record SessionWaitTimeout(TimeSpan Connects, TimeSpan? Replies)
{
    public static SessionWaitTimeout Long { get; } = new(TimeSpan.FromSeconds(30), null);
}

/// <summary>The session has expired or never existed.</summary>
internal sealed class UnknownSessionException(string message) : IOException(message);

/// <summary>The parts of a znode that a crash could corrupt.</summary>
internal sealed record ZnodeState(long CreatedAt, long ModifiedAt, int Version, string Data);

/// <summary>A session on a plain socket. It sends requests without waiting for replies, and does not reconnect.</summary>
internal sealed class RawSession : IDisposable
{
    private const int NoNode = -101;
    private const int SessionExpired = -112;
    private const int SessionMoved = -118;
    private const int Event = -1;
    private const int PingXid = -2;
    private const int Ping = 11;
    private const int TimeoutMs = 10_000;
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(1);

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource<Reply> Reply, Action<Reply>? Note)> _pending = [];
    private Exception? _brokenBy;
    private long _heard;
    private int _xid;

    private RawSession(SessionOrder order) => Order = order;

    /// <summary>The session's id; another connection needs it and the password to resume the session.</summary>
    public long Id { get; private set; }

    public byte[] Password { get; private set; } = new byte[16];

    /// <summary>The server's address.</summary>
    public IPEndPoint At { get; private init; } = new(IPAddress.Loopback, 0);

    /// <summary>If true, the session stays alive without requests. Otherwise it expires after its timeout.</summary>
    public bool PingsWhenIdle { get; set; }

    /// <summary>Checks the order of all that the session receives, over all its connections.</summary>
    public SessionOrder Order { get; }

    public static Task<RawSession> OpenAsync(int port, int timeoutMs = TimeoutMs) =>
        OpenAsync(new IPEndPoint(IPAddress.Loopback, port), null, timeoutMs);

    public static Task<RawSession> OpenAsync(IPEndPoint at, SessionWaitTimeout? waitTimeout = null, int timeoutMs = TimeoutMs) =>
        ConnectAsync(at, null, timeoutMs, waitTimeout ?? SessionWaitTimeout.Long);

    public static Task<RawSession> ResumeAsync(int port, RawSession session) =>
        ResumeAsync(new IPEndPoint(IPAddress.Loopback, port), session);

    /// <summary>
    /// Resumes a session on a new connection; throws <see cref="UnknownSessionException"/> if the server does not know the session.
    /// </summary>
    public static Task<RawSession> ResumeAsync(IPEndPoint at, RawSession session, SessionWaitTimeout? waitTimeout = null) =>
        ConnectAsync(at, session, TimeoutMs, waitTimeout ?? SessionWaitTimeout.Long);

    private static async Task<RawSession> ConnectAsync(IPEndPoint at, RawSession? of, int timeoutMs, SessionWaitTimeout patient)
    {
        var session = new RawSession(of?.Order ?? new SessionOrder()) { At = at };
        try
        {
            using var waitTimeout = new CancellationTokenSource(patient.Connects);
            await session._socket.ConnectAsync(at, waitTimeout.Token);
            var request = new JuteBuilder().Int(0).Long(session.Order.LastZxid).Int(timeoutMs).Long(of?.Id ?? 0);
            request.Buffer(of?.Password ?? new byte[16]).Bool(false);
            await session._socket.SendAsync(request.ToFrame(), waitTimeout.Token);
            var stream = new BufferedStream(new NetworkStream(session._socket));
            session.Begin(await ReadFrameAsync(stream, waitTimeout.Token));
            _ = session.ReadRepliesAsync(stream);
            _ = session.WatchRepliesAsync(patient.Replies);
            return session;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            session.Dispose();
            throw new IOException("could not connect, or the connection broke at once", e);
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    public Task<Reply> CreateAsync(string path, string data, int flags = 0) =>
        SendAsync(1, body => body.String(path).Buffer(Encoding.UTF8.GetBytes(data)).OpenAcl().Int(flags));

    /// <summary>Sends a request of any type.</summary>
    public Task<Reply> AskAsync(int type, Action<JuteBuilder> body) => SendAsync(type, body);

    /// <summary>Sends a request for each path, all in one write to the socket.</summary>
    public Task<Reply[]> AskEachAsync(int type, IEnumerable<string> paths)
    {
        var (frames, replies) = (new JuteBuilder(), new List<Task<Reply>>());
        lock (_gate)
        {
            foreach (var path in paths)
                replies.Add(AddRequest(frames, type, body => body.String(path), note: null));
            Send(frames.ToPayload());
        }

        return Task.WhenAll(replies);
    }

    public Task<Reply> DeleteAsync(string path) => SendAsync(2, body => body.String(path).Int(-1));

    public Task<Reply> SetAsync(string path, string data, int version) =>
        SendAsync(5, body => body.String(path).Buffer(Encoding.UTF8.GetBytes(data)).Int(version));

    /// <summary>Creates both znodes or neither; the second one with create2, which also returns the stat.</summary>
    public Task<Reply> CreateBothAsync(string one, string other) => SendAsync(14, body =>
    {
        body.Int(1).Bool(false).Int(-1).String(one).Buffer([]).OpenAcl().Int(0);
        body.Int(15).Bool(false).Int(-1).String(other).Buffer([]).OpenAcl().Int(0);
        body.Int(-1).Bool(true).Int(-1);
    });

    /// <summary>Closes the session. The server deletes its ephemeral znodes before it replies.</summary>
    public Task<Reply> CloseAsync() => SendAsync(-11, _ => { });

    /// <summary>Later reads are at least as new as everything that the servers had sent to any client before this call.</summary>
    public Task<Reply> SyncAsync() => SendAsync(9, body => body.String("/"));

    public async Task<string[]> ChildrenAsync(string path)
    {
        var reply = await SendAsync(8, body => body.String(path).Bool(false));
        Assert.Equal(0, reply.Error);
        return Names(reply.Body.Span);

        static string[] Names(ReadOnlySpan<byte> body)
        {
            var parser = new JuteParser(body);
            var names = new string[parser.Int()];
            for (var n = 0; n < names.Length; n++)
                names[n] = parser.String();

            return names;
        }
    }

    /// <summary>Reads the znode; returns null if it does not exist.</summary>
    public async Task<ZnodeState?> GetAsync(string path)
    {
        return await ReadAsync(path, watches: false);
    }

    /// <summary>Reads many znodes; the state of one that does not exist is null.</summary>
    public async Task<List<(string Path, ZnodeState? State)>> GetManyAsync(IEnumerable<string> paths)
    {
        var all = paths.ToList();
        var replies = await this.ReadManyAsync(MultiRead.Data, all);
        return [.. all.Zip(replies, (path, reply) => (path, NoteRead(path, reply, watches: false)))];
    }

    /// <summary>Reads the znode and watches it: an event must arrive before any newer data is read.</summary>
    public async Task<ZnodeState?> WatchAsync(string path) => await ReadAsync(path, watches: true);

    /// <summary>Restores the watches of the previous connection on a new one.</summary>
    public async Task WatchAgainAsync()
    {
        if (Order.Watched is not { Count: > 0 } watched)
            return;
        var reply = await SendAsync(101, body =>
        {
            body.Long(Order.LastZxid).Int(watched.Count);
            foreach (var path in watched)
                body.String(path);
            body.Int(0).Int(0);
        });
        Assert.Equal(0, reply.Error);
    }

    private async Task<ZnodeState?> ReadAsync(string path, bool watches)
    {
        // The note is made in the order of the replies, so that no event can come in between.
        ZnodeState? state = null;
        var reply = await SendAsync(
            4, body => body.String(path).Bool(watches), read => state = read.Error == 0 ? NoteRead(path, read, watches) : null);
        ThrowIfGone(reply);
        Assert.True(reply.Error is 0 or NoNode, $"{path}: error {reply.Error}");
        return state;
    }

    private ZnodeState? NoteRead(string path, Reply reply, bool watches)
    {
        if (reply.Error == NoNode)
            return null;
        Assert.Equal(0, reply.Error);
        var parser = new JuteParser(reply.Body.Span);
        var data = parser.String();
        var (created, modified, _, _) = (parser.Long(), parser.Long(), parser.Long(), parser.Long());
        Order.OnRead(path, modified, watches);
        return new ZnodeState(created, modified, parser.Int(), data);
    }

    /// <summary>Throws if the session has expired or moved to another connection, as if this connection had broken.</summary>
    public static void ThrowIfGone(Reply reply)
    {
        if (reply.Error is SessionExpired or SessionMoved)
            throw new IOException($"the session has left this connection: error {reply.Error}");
    }

    public void Dispose() => _socket.Dispose();

    private void Begin(byte[] response)
    {
        // version · timeout · session id · password
        var parser = new JuteParser(response);
        var (_, timeout) = (parser.Int(), parser.Int());
        Id = parser.Long();
        Password = parser.Buffer().ToArray();
        if (timeout <= 0)
            throw new UnknownSessionException($"the server does not know the session 0x{Id:x}");
    }

    private Task<Reply> SendAsync(int type, Action<JuteBuilder> body, Action<Reply>? note = null)
    {
        var frame = new JuteBuilder();
        lock (_gate)
        {
            var reply = AddRequest(frame, type, body, note);
            Send(frame.ToPayload());
            return reply;
        }
    }

    private Task<Reply> AddRequest(JuteBuilder frames, int type, Action<JuteBuilder> body, Action<Reply>? note)
    {
        if (_brokenBy is not null)
            throw new IOException("the connection is broken", _brokenBy);

        if (_pending.Count == 0)
            _heard = Stopwatch.GetTimestamp();
        var reply = new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending.Enqueue((reply, note));
        var request = new JuteBuilder().Int(++_xid).Int(type);
        body(request);
        frames.Buffer(request.ToPayload());
        return reply.Task;
    }

    private void Send(byte[] frames)
    {
        try
        {
            _socket.Send(frames);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The reading loop fails, too, and completes all pending requests.
        }
    }

    private async Task ReadRepliesAsync(Stream stream)
    {
        await using var _ = stream;
        try
        {
            while (true)
                Answer(await ReadFrameAsync(stream, CancellationToken.None));
        }
        catch (Exception end)
        {
            var isCut = end is IOException or SocketException or ObjectDisposedException;
            Break(isCut ? new IOException("the connection broke before the reply", end) : end);
        }
    }

    private void Answer(byte[] frame)
    {
        var parser = new JuteParser(frame);
        var xid = parser.Int();
        var reply = new Reply(parser.Long(), parser.Int(), frame.AsMemory(16));
        if (xid == PingXid)
            return;
        if (xid == Event)
        {
            Order.OnEvent(reply);
            return;
        }

        lock (_gate)
        {
            Assert.Equal(_xid - _pending.Count + 1, xid);
            _heard = Stopwatch.GetTimestamp();
            Order.OnReply(reply);
            _pending.Peek().Note?.Invoke(reply);
            _pending.Dequeue().Reply.SetResult(reply);
        }
    }

    // Closes the connection if a request is pending and no reply arrives in time. Before that, it pings as real clients do: Apache's
    // server 3.8.0 can overlook a commit until the next request arrives (ZOOKEEPER-4537).
    private async Task WatchRepliesAsync(TimeSpan? within)
    {
        using var timer = new PeriodicTimer(within / 8 ?? PingAfter);
        while (await timer.WaitForNextTickAsync())
        {
            lock (_gate)
            {
                if (_brokenBy is not null)
                    return;
                var waited = _pending.Count > 0 ? Stopwatch.GetElapsedTime(_heard) : TimeSpan.Zero;
                if (waited > within)
                    Dispose();
                else if (waited > PingAfter || PingsWhenIdle)
                    Send(new JuteBuilder().Int(PingXid).Int(Ping).ToFrame());
            }
        }
    }

    private void Break(Exception reason)
    {
        lock (_gate)
        {
            _brokenBy = reason;
            while (_pending.TryDequeue(out var waiting))
                waiting.Reply.SetException(reason);
        }
    }

    private static async Task<byte[]> ReadFrameAsync(Stream stream, CancellationToken cancel)
    {
        var length = new byte[4];
        await stream.ReadExactlyAsync(length, cancel);
        var frame = new byte[new JuteParser(length).Int()];
        await stream.ReadExactlyAsync(frame, cancel);
        return frame;
    }
}
