using System.Net;
using System.Net.Sockets;
using Quoll.Interop.Crash;

namespace Quoll.Interop.Faults;

/// <summary>A connection that sends exactly the given bytes, and reads only on request.</summary>
internal sealed class WireClient : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly Socket _socket;
    private int _xid;

    private WireClient(Socket socket) => _socket = socket;

    public Socket Socket => _socket;

    public int LocalPort => ((IPEndPoint)_socket.LocalEndPoint!).Port;

    public long SessionId { get; private set; }

    public byte[] Password { get; private set; } = [];

    /// <summary>The session timeout that the server granted, in milliseconds.</summary>
    public int Timeout { get; private set; }

    /// <summary>Connects without opening a session. With a small receive buffer, the TCP window closes after a few bytes.</summary>
    public static Task<WireClient> DialAsync(int port, int receiveBuffer = 0) =>
        DialAsync(new IPEndPoint(IPAddress.Loopback, port), receiveBuffer);

    public static async Task<WireClient> DialAsync(IPEndPoint server, int receiveBuffer = 0)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (receiveBuffer > 0)
            socket.ReceiveBufferSize = receiveBuffer;

        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        await socket.ConnectAsync(server, waitTimeout.Token);
        return new WireClient(socket);
    }

    /// <summary>Connects, and opens a new session or resumes that of another connection.</summary>
    public static async Task<WireClient> OpenAsync(int port, int timeout = 30_000, WireClient? resumes = null, int receiveBuffer = 0)
    {
        var client = await DialAsync(port, receiveBuffer);
        await client.SendAsync(ConnectRequest(timeout, resumes));
        if (await client.ReadFrameAsync() is not { } frame)
            throw new IOException("the server closed the connection instead of giving it a session");

        client.Learn(frame);
        return client;
    }

    public static byte[] ConnectRequest(int timeout = 30_000, WireClient? resumes = null) => new JuteBuilder()
        .Int(0).Long(0).Int(timeout).Long(resumes?.SessionId ?? 0).Buffer(resumes?.Password ?? new byte[16]).Bool(false).ToFrame();

    /// <summary>Returns the bytes of a request.</summary>
    public byte[] Frame(int type, Func<JuteBuilder, JuteBuilder> body) => body(new JuteBuilder().Int(++_xid).Int(type)).ToFrame();

    public async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        await _socket.SendAsync(bytes, waitTimeout.Token);
    }

    /// <summary>Sends bytes to a server that may close the connection before it has received all of them.</summary>
    public async Task SendInVainAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await SendAsync(bytes);
        }
        catch (SocketException)
        {
            // The connection is closed, which the next read will notice, too.
        }
    }

    public void FinishSending() => _socket.Shutdown(SocketShutdown.Send);

    public async Task<Reply> CallAsync(int type, Func<JuteBuilder, JuteBuilder> body)
    {
        await SendAsync(Frame(type, body));
        return await ReadReplyAsync();
    }

    public Task<Reply> CreateAsync(string path, byte[] data, int flags = 0) =>
        CallAsync(1, body => body.String(path).Buffer(data).OpenAcl().Int(flags));

    public Task<Reply> GetAsync(string path) => CallAsync(4, body => body.String(path).Bool(false));

    public async Task<bool> ExistsAsync(string path) => (await CallAsync(3, body => body.String(path).Bool(false))).Error == 0;

    public Task<Reply> PingAsync() => CallAsync(11, body => body);

    /// <summary>Reads the next frame that is not an event.</summary>
    public async Task<Reply> ReadReplyAsync()
    {
        while (true)
        {
            var frame = await ReadFrameAsync() ?? throw new IOException("the connection was closed before the reply");
            if (ToReply(frame) is { } reply)
                return reply;
        }
    }

    /// <summary>Reads the next frame; returns null at the end of the connection.</summary>
    public async Task<byte[]?> ReadFrameAsync()
    {
        var length = new byte[4];
        if (!await FillAsync(length))
            return null;

        var frame = new byte[new JuteParser(length).Int()];
        return await FillAsync(frame) ? frame : null;
    }

    /// <summary>Reads until the server has closed the connection; returns the number of received bytes.</summary>
    public async Task<int> ReadToEndAsync()
    {
        var bytes = 0;
        var buffer = new byte[256 * 1024];
        while (await ReadAsync(buffer) is > 0 and var read)
            bytes += read;

        return bytes;
    }

    public async Task EndSessionAsync()
    {
        Assert.Equal(0, (await CallAsync(-11, body => body)).Error);
        Dispose();
    }

    /// <summary>
    /// Closes the socket without notifying the server, as if the machine had vanished. Returns false if that is not permitted.
    /// </summary>
    public bool TryVanish()
    {
        const int Tcp = 6;
        const int Repair = 19;
        try
        {
            _socket.SetRawSocketOption(Tcp, Repair, [1, 0, 0, 0]);
        }
        catch (SocketException)
        {
            return false;
        }

        _socket.Dispose();
        return true;
    }

    public void Dispose() => _socket.Dispose();

    private static Reply? ToReply(byte[] frame)
    {
        var parser = new JuteParser(frame);
        var xid = parser.Int();
        return xid == -1 ? null : new Reply(parser.Long(), parser.Int(), frame.AsMemory(16));
    }

    private void Learn(byte[] frame)
    {
        var parser = new JuteParser(frame);
        parser.Int();
        Timeout = parser.Int();
        SessionId = parser.Long();
        Password = parser.Buffer().ToArray();
    }

    private async Task<bool> FillAsync(byte[] buffer)
    {
        for (var filled = 0; filled < buffer.Length;)
        {
            var read = await ReadAsync(buffer.AsMemory(filled));
            if (read == 0)
                return false;

            filled += read;
        }

        return true;
    }

    // A reset ends the connection, too: the server's system sends it if the server closes the socket with unread bytes.
    private async Task<int> ReadAsync(Memory<byte> buffer)
    {
        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        try
        {
            return await _socket.ReceiveAsync(buffer, waitTimeout.Token);
        }
        catch (SocketException)
        {
            return 0;
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"the server neither sent anything nor closed the connection for {WaitTimeout.TotalSeconds} s");
        }
    }
}
