using System.Buffers.Binary;
using System.Text;
using Quoll.Protocol;
using Quoll.Testing;
using Quoll.Tests.Core;

namespace Quoll.Tests.Testing;

/// <summary>A client on a stream that sends one request after the other, and fails the test after a long timeout.</summary>
internal sealed class RawClient : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private readonly Stream _stream;
    private int _lastXid;

    private RawClient(Stream stream) => _stream = stream;

    public long SessionId { get; private set; }

    public int Timeout { get; private set; }

    public byte[] Password { get; private set; } = [];

    public static async Task<RawClient> ConnectAsync(
        TestServer server, int timeout = 10_000, long sessionId = 0, byte[]? password = null)
    {
        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        return await GreetAsync(await server.ConnectAsync(waitTimeout.Token), timeout, sessionId, password);
    }

    /// <summary>Creates a session or resumes one. <see cref="SessionId"/> is 0 if that one has expired.</summary>
    public static async Task<RawClient> GreetAsync(Stream stream, int timeout = 10_000, long sessionId = 0, byte[]? password = null)
    {
        var client = new RawClient(stream);
        await client.WriteAsync(new Bytes().Int(0).Long(0).Int(timeout).Long(sessionId).Buffer(password ?? new byte[16]).Bool(false));
        var answer = new BytesReader(await client.ReadFrameAsync());
        answer.Int();
        (client.Timeout, client.SessionId, client.Password) = (answer.Int(), answer.Long(), answer.Buffer()!);
        return client;
    }

    /// <summary>Resumes the session on another connection.</summary>
    public Task<RawClient> ComeBackAsync(TestServer server) => ConnectAsync(server, Timeout, SessionId, Password);

    public Task SendAsync(Ask ask) => WriteAsync(new Bytes().Int(++_lastXid).Int((int)ask.Op).Raw(ask.Body));

    public async Task<Reply> ReceiveAsync()
    {
        var frame = await ReadFrameAsync();
        var reader = new BytesReader(frame);
        return new Reply(reader.Int(), reader.Long(), (ErrorCode)reader.Int(), frame[16..]);
    }

    /// <summary>Sends a request and returns the reply. Skips events that arrive before it.</summary>
    public async Task<Reply> CallAsync(Ask ask)
    {
        await SendAsync(ask);
        var reply = await ReceiveAsync();
        while (reply.Xid < 0)
            reply = await ReceiveAsync();
        Assert.Equal(_lastXid, reply.Xid);
        return reply;
    }

    public async Task<Reply> DoAsync(Ask ask)
    {
        var reply = await CallAsync(ask);
        Assert.Equal(ErrorCode.Ok, reply.Error);
        return reply;
    }

    public async Task<string> DataOfAsync(string path) => Encoding.UTF8.GetString((await DoAsync(Ask.GetData(path))).Read().Buffer()!);

    public async Task<bool> SeesAsync(string path) => (await CallAsync(Ask.Exists(path))).Error == ErrorCode.Ok;

    /// <summary>Returns the number of bytes until the end of the connection. Throws an <see cref="IOException"/> if it breaks.</summary>
    public async Task<int> ReadToEndAsync()
    {
        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        var rest = new MemoryStream();
        await _stream.CopyToAsync(rest, waitTimeout.Token);
        return (int)rest.Length;
    }

    public void Dispose() => _stream.Dispose();

    private async Task WriteAsync(Bytes body)
    {
        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        await _stream.WriteAsync(new Bytes().Buffer(body.ToArray()).ToArray(), waitTimeout.Token);
    }

    private async Task<byte[]> ReadFrameAsync()
    {
        using var waitTimeout = new CancellationTokenSource(WaitTimeout);
        var length = new byte[4];
        await _stream.ReadExactlyAsync(length, waitTimeout.Token);
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await _stream.ReadExactlyAsync(frame, waitTimeout.Token);
        return frame;
    }
}
