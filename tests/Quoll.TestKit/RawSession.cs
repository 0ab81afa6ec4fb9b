using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;
using Xunit;

namespace Quoll.TestKit;

/// <summary>How long a client waits for a connection and for a reply; null waits without a limit.</summary>
internal sealed record SessionWaitTimeout(TimeSpan Connects, TimeSpan? Replies)
{
    public static SessionWaitTimeout Long { get; } = new(TimeSpan.FromSeconds(30), null);
}

/// <summary>The session has expired or never existed.</summary>
internal sealed class UnknownSessionException(string message) : IOException(message);

/// <summary>A server answered a request, although an earlier one had no reply.</summary>
internal sealed class SkippedReplyException(string message) : Exception(message);

/// <summary>The parts of a znode that a crash could corrupt.</summary>
internal sealed record ZnodeState(long CreatedAt, long ModifiedAt, int Version, string Data);

/// <summary>
/// Reads a <see cref="RawClient"/> in the background, so that many requests can be pending. It does not reconnect.
/// </summary>
internal sealed class RawSession : IDisposable
{
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(1);

    private readonly RawClient _client;
    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource<Reply> Reply, Action<Reply>? Note)> _pending = [];
    private Exception? _brokenBy;
    private long _heard;

    private RawSession(RawClient client, IPEndPoint at, SessionOrder order) =>
        (_client, At, Order) = (client, at, order);

    public long Id => _client.SessionId;

    /// <summary>The server's address.</summary>
    public IPEndPoint At { get; }

    /// <summary>If true, the session stays alive without requests. Otherwise it expires after its timeout.</summary>
    public bool PingsWhenIdle { get; set; }

    /// <summary>A reply with this error counts as the end of the connection, and no later reply is read.</summary>
    public ErrorCode? BreaksAt { get; set; }

    /// <summary>Checks the order of all that the session receives, over all its connections.</summary>
    public SessionOrder Order { get; }

    public static Task<RawSession> OpenAsync(int port, int timeoutMs = RawClient.LongSessionMs) =>
        OpenAsync(new IPEndPoint(IPAddress.Loopback, port), null, timeoutMs);

    public static Task<RawSession> OpenAsync(
        IPEndPoint at, SessionWaitTimeout? waitTimeout = null, int timeoutMs = RawClient.LongSessionMs) =>
        ConnectAsync(at, null, timeoutMs, waitTimeout ?? SessionWaitTimeout.Long);

    public static Task<RawSession> ResumeAsync(int port, RawSession session) =>
        ResumeAsync(new IPEndPoint(IPAddress.Loopback, port), session);

    /// <summary>
    /// Resumes a session on a new connection; throws <see cref="UnknownSessionException"/> if the server does not know the session.
    /// </summary>
    public static Task<RawSession> ResumeAsync(IPEndPoint at, RawSession session, SessionWaitTimeout? waitTimeout = null) =>
        ConnectAsync(at, session, session._client.Timeout, waitTimeout ?? SessionWaitTimeout.Long);

    private static async Task<RawSession> ConnectAsync(IPEndPoint at, RawSession? of, int timeoutMs, SessionWaitTimeout patient)
    {
        var order = of?.Order ?? new SessionOrder();
        RawClient? client = null;
        try
        {
            client = await RawClient.DialAsync(at, wait: patient.Connects);
            await client.ShakeHandsAsync(timeoutMs, of?._client, order.LastZxid);
            if (client.Timeout <= 0)
                throw new UnknownSessionException($"the server does not know the session 0x{of?.Id:x}");
        }
        catch (Exception e)
        {
            client?.Dispose();
            if (e is SocketException or OperationCanceledException or TimeoutException)
                throw new IOException("could not connect, or the connection broke at once", e);
            throw;
        }

        var session = new RawSession(client, at, order);
        _ = session.ReadRepliesAsync();
        _ = session.WatchRepliesAsync(patient.Replies);
        return session;
    }

    public Task<Reply> AskAsync(Ask ask) => Enqueue([ask])[0];

    /// <summary>Sends all requests in one write to the socket.</summary>
    public Task<Reply[]> AskEachAsync(IEnumerable<Ask> asks) => Task.WhenAll(Enqueue([.. asks]));

    public Task<Reply> CreateAsync(string path, string data, int flags = 0) =>
        AskAsync(Ask.Create(path, data, (CreateMode)flags));

    public Task<Reply> DeleteAsync(string path) => AskAsync(Ask.Delete(path));

    public Task<Reply> SetAsync(string path, string data, int version) => AskAsync(Ask.SetData(path, data, version));

    /// <summary>Creates both znodes or neither; the second one with create2, which also returns the stat.</summary>
    public Task<Reply> CreateBothAsync(string one, string other) =>
        AskAsync(Ask.Multi(Ask.Create(one), Ask.Create2(other)));

    /// <summary>Closes the session. The server deletes its ephemeral znodes before it replies.</summary>
    public Task<Reply> CloseAsync() => AskAsync(Ask.Close);

    /// <summary>Later reads are at least as new as everything that the servers had sent to any client before this call.</summary>
    public Task<Reply> SyncAsync() => AskAsync(Ask.Sync("/"));

    public async Task<string[]> ChildrenAsync(string path)
    {
        var reply = await AskAsync(Ask.GetChildren(path));
        Assert.Equal(ErrorCode.Ok, reply.Error);
        return reply.Read().Strings();
    }

    /// <summary>Reads the znode; returns null if it does not exist.</summary>
    public Task<ZnodeState?> GetAsync(string path) => ReadAsync(path, watches: false);

    /// <summary>Reads many znodes; the state of one that does not exist is null.</summary>
    public async Task<List<(string Path, ZnodeState? State)>> GetManyAsync(IEnumerable<string> paths)
    {
        var all = paths.ToList();
        var replies = await this.ReadManyAsync(OpCode.GetData, all);
        return [.. all.Zip(replies, (path, reply) => (path, NoteRead(path, reply, watches: false)))];
    }

    /// <summary>Reads the znode and watches it: an event must arrive before any newer data is read.</summary>
    public async Task<ZnodeState?> WatchAsync(string path) => await ReadAsync(path, watches: true);

    /// <summary>Restores the watches of the previous connection on a new one.</summary>
    public async Task WatchAgainAsync()
    {
        if (Order.Watched is not { Count: > 0 } watched)
            return;
        var reply = await AskAsync(Ask.SetWatches(Order.LastZxid, [.. watched], [], []));
        Assert.Equal(ErrorCode.Ok, reply.Error);
    }

    private async Task<ZnodeState?> ReadAsync(string path, bool watches)
    {
        // The note is made in the order of the replies, so that no event can come in between.
        ZnodeState? state = null;
        var reply = await Enqueue(
            [Ask.GetData(path, watches)], read => state = read.Error == 0 ? NoteRead(path, read, watches) : null)[0];
        ThrowIfGone(reply);
        Assert.True(reply.Error is 0 or ErrorCode.NoNode, $"{path}: error {reply.Error}");
        return state;
    }

    private ZnodeState? NoteRead(string path, Reply reply, bool watches)
    {
        if (reply.Error == ErrorCode.NoNode)
            return null;
        Assert.Equal(ErrorCode.Ok, reply.Error);
        var reader = reply.Read();
        var (data, stat) = (reader.String(), reader.Stat());
        Order.OnRead(path, stat.Mzxid, watches);
        return new ZnodeState(stat.Czxid, stat.Mzxid, stat.Version, data);
    }

    /// <summary>Throws if the session has expired or moved to another connection, as if this connection had broken.</summary>
    public static void ThrowIfGone(Reply reply)
    {
        if (reply.Error is ErrorCode.SessionExpired or ErrorCode.SessionMoved)
            throw new IOException($"the session has left this connection: error {reply.Error}");
    }

    public void Dispose() => _client.Dispose();

    private Task<Reply>[] Enqueue(Ask[] asks, Action<Reply>? note = null)
    {
        var replies = Array.ConvertAll(
            asks, _ => new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            if (_brokenBy is not null)
                throw new IOException("the connection is broken", _brokenBy);
            if (_pending.Count == 0)
                _heard = Stopwatch.GetTimestamp();
            foreach (var reply in replies)
                _pending.Enqueue((reply, note));
            Send(_client.Frame(asks));
        }

        return Array.ConvertAll(replies, reply => reply.Task);
    }

    private void Send(byte[] frames)
    {
        try
        {
            _client.Socket.Send(frames);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The reading loop fails, too, and completes all pending requests.
        }
    }

    private async Task ReadRepliesAsync()
    {
        _client.WaitTimeout = Timeout.InfiniteTimeSpan;
        _client.ReadAhead();
        try
        {
            while (true)
                Answer(await _client.ReceiveAsync());
        }
        catch (Exception end)
        {
            var isCut = end is IOException or SocketException or ObjectDisposedException;
            Break(isCut ? new IOException("the connection broke before the reply", end) : end);
        }
    }

    private void Answer(Reply reply)
    {
        if (reply.Xid == Reply.PingXid)
            return;
        if (reply.Xid == Reply.EventXid)
        {
            Order.OnEvent(reply);
            return;
        }

        lock (_gate)
        {
            var next = _client.LastXid - _pending.Count + 1;
            if (reply.Xid > next && reply.Xid <= _client.LastXid)
                throw new SkippedReplyException($"{At} answered request {reply.Xid} of 0x{Id:x}, but not {next}");
            Assert.Equal(next, reply.Xid);
            _heard = Stopwatch.GetTimestamp();
            Order.OnReply(reply);
            if (reply.Error == BreaksAt)
                throw new IOException($"the server refused a request with {reply.Error}");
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
                    Send(Ask.Ping.WithXid(Reply.PingXid).ToFrame());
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
}
