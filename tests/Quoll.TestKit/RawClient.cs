using System.Net;
using System.Net.Sockets;
using System.Text;
using Quoll.Protocol;
using Xunit;

namespace Quoll.TestKit;

/// <summary>A connection that sends exactly what it is given, and reads only on request.</summary>
internal class RawClient(Stream input, Stream output) : IDisposable
{
    /// <summary>
    /// The default session timeout. It is longer than the tests' deadlines, so an expiry cannot hide a missing close.
    /// </summary>
    public const int LongSessionMs = 120_000;

    private const int MaxFrame = 256 << 20;
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(60);

    private Stream _input = input;
    private Socket? _socket;

    /// <summary>How long each read or write may take.</summary>
    public TimeSpan WaitTimeout { get; set; } = LongWait;

    public Socket Socket => _socket ?? throw new InvalidOperationException("this client uses a stream, not a socket");

    public int LocalPort => ((IPEndPoint)Socket.LocalEndPoint!).Port;

    public int LastXid { get; private set; }

    /// <summary>The session's id, or 0 if the server refused to resume the session.</summary>
    public long SessionId { get; private set; }

    public byte[] Password { get; private set; } = [];

    /// <summary>The session timeout that the server granted, in milliseconds.</summary>
    public int Timeout { get; private set; }

    public static Task<RawClient> DialAsync(int port, int receiveBuffer = 0) =>
        DialAsync(new IPEndPoint(IPAddress.Loopback, port), receiveBuffer);

    /// <summary>Connects without a session. A small receive buffer closes the TCP window after a few bytes.</summary>
    public static async Task<RawClient> DialAsync(EndPoint server, int receiveBuffer = 0, TimeSpan? wait = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (receiveBuffer > 0)
            socket.ReceiveBufferSize = receiveBuffer;

        using var limit = new CancellationTokenSource(wait ?? LongWait);
        try
        {
            await socket.ConnectAsync(server, limit.Token);
            var stream = new NetworkStream(socket);
            return new RawClient(stream, stream) { _socket = socket, WaitTimeout = wait ?? LongWait };
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects, and opens a new session or resumes that of another connection.</summary>
    public static async Task<RawClient> OpenAsync(
        int port, int timeout = LongSessionMs, RawClient? resumes = null, int receiveBuffer = 0) =>
        await (await DialAsync(port, receiveBuffer)).ShakeHandsAsync(timeout, resumes);

    public static Task<RawClient> OpenAsync(Stream stream, int timeout = LongSessionMs, RawClient? resumes = null) =>
        new RawClient(stream, stream).ShakeHandsAsync(timeout, resumes);

    /// <summary>Sends a four-letter word and returns the whole reply.</summary>
    public static async Task<string> AskWordAsync(EndPoint server, string word, TimeSpan? wait = null)
    {
        using var client = await DialAsync(server, wait: wait);
        using var limit = new CancellationTokenSource(client.WaitTimeout);
        await client.SendAsync(Encoding.ASCII.GetBytes(word));
        using var reader = new StreamReader(client._input);
        return await reader.ReadToEndAsync(limit.Token);
    }

    public async Task<RawClient> ShakeHandsAsync(
        int timeout = LongSessionMs, RawClient? resumes = null, long lastZxid = 0)
    {
        await SendAsync(Ask.Connect(timeout, resumes?.SessionId ?? 0, resumes?.Password, lastZxid).ToFrame());
        var frame = await ReadFrameAsync() ?? throw new EndOfStreamException("the connection ended without a session");
        Assert.Equal(37, frame.Length);
        var answer = new BytesReader(frame);
        (_, Timeout, SessionId, Password) = (answer.Int(), answer.Int(), answer.Long(), answer.Buffer()!);
        return this;
    }

    /// <summary>Returns the bytes of the requests, which get the next xids.</summary>
    public byte[] Frame(params Ask[] asks) =>
        asks.Aggregate(new Bytes(), (frames, ask) => frames.Buffer(ask.WithXid(++LastXid).ToArray())).ToArray();

    /// <summary>Sends all requests in one write, and returns the xid of the last.</summary>
    public async Task<int> SendAsync(params Ask[] asks)
    {
        await SendAsync(Frame(asks));
        return LastXid;
    }

    public async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        using var limit = new CancellationTokenSource(WaitTimeout);
        await output.WriteAsync(bytes, limit.Token);
    }

    /// <summary>Sends bytes to a server that may close the connection before it has received all of them.</summary>
    public async Task SendInVainAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await SendAsync(bytes);
        }
        catch (IOException)
        {
            // The connection is closed, which the next read will notice, too.
        }
    }

    /// <summary>Closes the sending half of the connection.</summary>
    public void FinishSending()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The server has already closed the connection, which the next read will notice.
        }
    }

    /// <summary>Sends a request and returns its reply. Skips events, and replies to earlier pings.</summary>
    public async Task<Reply> CallAsync(Ask ask)
    {
        var sent = await SendAsync(ask);
        var xid = ask.Op == OpCode.Ping ? Reply.PingXid : sent;
        var reply = await ReceiveAsync();
        while (reply.Xid < 0 && reply.Xid != xid)
            reply = await ReceiveAsync();
        Assert.Equal(xid, reply.Xid);
        return reply;
    }

    /// <summary>Sends a request that must succeed.</summary>
    public async Task<Reply> DoAsync(Ask ask)
    {
        var reply = await CallAsync(ask);
        Assert.Equal(ErrorCode.Ok, reply.Error);
        return reply;
    }

    public Task<Reply> CreateAsync(string path, byte[] data, int flags = 0) =>
        CallAsync(Ask.Create(path, data, (CreateMode)flags));

    public Task<Reply> GetAsync(string path) => CallAsync(Ask.GetData(path));

    public async Task<string> DataOfAsync(string path) =>
        Encoding.UTF8.GetString((await DoAsync(Ask.GetData(path))).Read().Buffer()!);

    public async Task<bool> ExistsAsync(string path) => (await CallAsync(Ask.Exists(path))).Error == ErrorCode.Ok;

    public async Task EndSessionAsync()
    {
        await DoAsync(Ask.Close);
        Dispose();
    }

    /// <summary>Buffers all further reads, which saves system calls when replies come in thousands.</summary>
    public void ReadAhead() => _input = new BufferedStream(_input);

    /// <summary>Reads the next reply or event.</summary>
    public async Task<Reply> ReceiveAsync() =>
        Reply.Parse(await ReadFrameAsync() ?? throw new EndOfStreamException("the connection ended before the reply"));

    /// <summary>Reads the next reply, and skips the events before it.</summary>
    public async Task<Reply> ReadReplyAsync()
    {
        var reply = await ReceiveAsync();
        while (reply.Xid == Reply.EventXid)
            reply = await ReceiveAsync();
        return reply;
    }

    /// <summary>Reads the next frame; returns null at the end of the connection.</summary>
    public async Task<byte[]?> ReadFrameAsync()
    {
        if (await ReadBytesAsync(4) is not { } prefix)
            return null;
        var length = new BytesReader(prefix).Int();
        if (length is < 0 or > MaxFrame)
            throw new InvalidDataException($"the server announced a frame of {length} bytes");
        return await ReadBytesAsync(length);
    }

    /// <summary>Reads exactly this many bytes; returns null if the connection ends first.</summary>
    public async Task<byte[]?> ReadBytesAsync(int count)
    {
        var (bytes, filled) = (new byte[count], 0);
        while (filled < count && await ReadAsync(bytes.AsMemory(filled)) is > 0 and var read)
            filled += read;
        return filled == count ? bytes : null;
    }

    /// <summary>Reads until the server has closed the connection; returns the number of received bytes.</summary>
    public async Task<int> ReadToEndAsync()
    {
        var (buffer, total) = (new byte[256 * 1024], 0);
        while (await ReadAsync(buffer) is > 0 and var read)
            total += read;
        return total;
    }

    /// <summary>Closes the socket silently, as if the machine had vanished; false if that is not permitted.</summary>
    public bool TryVanish()
    {
        const int Tcp = 6;
        const int Repair = 19;
        try
        {
            Socket.SetRawSocketOption(Tcp, Repair, [1, 0, 0, 0]);
        }
        catch (SocketException)
        {
            return false;
        }

        Dispose();
        return true;
    }

    public void Dispose()
    {
        _socket?.Dispose();
        output.Dispose();
    }

    private async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        using var limit = new CancellationTokenSource(WaitTimeout);
        try
        {
            return await _input.ReadAsync(buffer, limit.Token);
        }
        catch (IOException) when (_socket is not null)
        {
            // A reset is an ordinary end of a TCP connection: it is sent if the server closes with unread bytes.
            return 0;
        }
        catch (NotSupportedException e) when (!_input.CanRead)
        {
            // The buffer reports a stream that was disposed between two reads in this way.
            throw new ObjectDisposedException("the test has closed the connection", e);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"the server neither sent anything nor closed the connection for {WaitTimeout}");
        }
    }
}
