using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Quoll.Interop.Search;

/// <summary>
/// Plays a <see cref="ClientScript"/> on a real connection. It looks only at the headers of frames, and an idle client
/// has no buffer, so thousands of them leave the processors to the servers.
/// </summary>
internal sealed class LoadClient(ClientScript script, CancellationToken stop) : IDisposable
{
    /// <summary>A frame's length, xid, zxid and error.</summary>
    private const int HeaderLength = 20;

    private const int Chunk = 64 * 1024;
    private const int PauseMilliseconds = 200;

    // A reset at the end, so that the server receives no more of the load.
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
        LingerState = new LingerOption(true, 0),
    };

    private readonly ReadDelays _delays = new(script);
    private readonly SemaphoreSlim _answered = new(0);
    private readonly byte[] _header = new byte[HeaderLength];
    private Stream _stream = Stream.Null;
    private int _inHeader;
    private int _toSkip;
    private int _sent;

    public int Replies { get; private set; }

    public int Errors { get; private set; }

    public long Events { get; private set; }

    /// <summary>The server has refused or closed the connection.</summary>
    public bool IsLost { get; private set; }

    /// <summary>The server has answered the handshake.</summary>
    public bool WasAdmitted { get; private set; }

    /// <summary>1 after the preparation, and 2 after the work.</summary>
    public int PhasesDone { get; private set; }

    public static bool IsDisconnection(Exception e) =>
        e is IOException or SocketException or AuthenticationException
            or OperationCanceledException or TimeoutException;

    /// <summary>Runs until the client is stopped.</summary>
    /// <param name="port">The server's port on loopback.</param>
    /// <param name="tls">Null for a plain connection.</param>
    /// <param name="handshakes">Limits the clients that connect at once.</param>
    /// <param name="go">Completes when the work begins.</param>
    public Task RunAsync(int port, SslClientAuthenticationOptions? tls, SemaphoreSlim handshakes, Task go) =>
        UntilLostAsync(async () =>
        {
            await handshakes.WaitAsync(stop);
            await UntilLostAsync(() => ConnectAsync(port, tls));
            handshakes.Release();
            if (!IsLost && !stop.IsCancellationRequested)
                await Task.WhenAll(UntilLostAsync(ReadAsync), UntilLostAsync(() => PlayAsync(go)));
        });

    public void Dispose()
    {
        _socket.Dispose();
        _stream.Dispose();
        _answered.Dispose();
    }

    private async Task UntilLostAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (IsDisconnection(e))
        {
            IsLost |= !stop.IsCancellationRequested;
        }
    }

    private async Task ConnectAsync(int port, SslClientAuthenticationOptions? tls)
    {
        const int AnswerLength = 41;
        _socket.SendBufferSize = Chunk;
        if (script.ReadRate > 0)
            _socket.ReceiveBufferSize = Chunk;
        await _socket.ConnectAsync(IPAddress.Loopback, port, stop);
        _stream = tls is null ? new NetworkStream(_socket) : new SslStream(new NetworkStream(_socket));
        if (_stream is SslStream secure)
            await secure.AuthenticateAsClientAsync(tls!, stop);
        await _stream.WriteAsync(Ask.Connect(script.Timeout).ToFrame(), stop);
        await _stream.ReadExactlyAsync(new byte[AnswerLength], stop);
        WasAdmitted = true;
    }

    private async Task PlayAsync(Task go)
    {
        await SendAllAsync(script.Preparation);
        await PingUntilAsync(go);
        if (script.Delay > 0)
        {
            await SendAsync(Ask.Ping, Reply.PingXid);
            await PingUntilAsync(Task.Delay(script.Delay, stop));
        }

        await SendAllAsync(script.Work);
        await PingUntilAsync(Task.Delay(Timeout.Infinite, stop));
    }

    private async Task PingUntilAsync(Task end)
    {
        while (await Task.WhenAny(end, Task.Delay(script.Timeout / 3, stop)) != end)
            await SendAsync(Ask.Ping, Reply.PingXid);
    }

    private async Task SendAllAsync(IEnumerable<Ask> asks)
    {
        foreach (var ask in asks)
        {
            await UntilFewerWaitAsync(script.Window);
            await SendAsync(ask, ++_sent);
        }

        await UntilFewerWaitAsync(1);
        PhasesDone++;
    }

    private async Task UntilFewerWaitAsync(int requests)
    {
        while (_sent - Replies >= requests)
        {
            if (!await _answered.WaitAsync(script.Timeout / 3, stop))
                await SendAsync(Ask.Ping, Reply.PingXid);
        }
    }

    // Clients share a large body, so only its beginning is copied.
    private async Task SendAsync(Ask ask, int xid)
    {
        var copied = Math.Min(ask.Body.Length, 4_096);
        var head = new Bytes().Int(8 + ask.Body.Length).Int(xid).Int((int)ask.Op).Raw(ask.Body.AsSpan(0, copied));
        await _stream.WriteAsync(head.ToArray(), stop);
        var piece = script.WriteRate > 0 ? script.WriteRate * PauseMilliseconds : Chunk;
        for (var at = copied; at < ask.Body.Length; at += piece)
        {
            if (script.WriteRate > 0)
                await Task.Delay(PauseMilliseconds, stop);
            await _stream.WriteAsync(ask.Body.AsMemory(at, Math.Min(piece, ask.Body.Length - at)), stop);
        }
    }

    private async Task ReadAsync()
    {
        var piece = script.ReadRate > 0 ? Math.Min(script.ReadRate * PauseMilliseconds, Chunk) : Chunk;
        while (true)
        {
            _ = await _stream.ReadAsync(Memory<byte>.Empty, stop);
            var buffer = ArrayPool<byte>.Shared.Rent(piece);
            var read = await _stream.ReadAtLeastAsync(buffer.AsMemory(0, piece), 1, throwOnEndOfStream: true, stop);
            Count(buffer.AsSpan(0, read));
            ArrayPool<byte>.Shared.Return(buffer);

            // A watcher lets a few events gather, because a system call for each would take a whole processor.
            if (script.ReadRate > 0)
                await Task.Delay(TimeToRead(read), stop);
            else if (Events > 0 && read < Chunk / 8)
                await Task.Delay(PauseMilliseconds, stop);
        }
    }

    private TimeSpan TimeToRead(int bytes) =>
        TimeSpan.FromMilliseconds(bytes / script.ReadRate) + _delays.Next(bytes, Stopwatch.GetElapsedTime(0));

    private void Count(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > _toSkip)
        {
            var part = bytes.Slice(_toSkip, Math.Min(bytes.Length - _toSkip, HeaderLength - _inHeader));
            part.CopyTo(_header.AsSpan(_inHeader));
            bytes = bytes[(_toSkip + part.Length)..];
            (_toSkip, _inHeader) = (0, _inHeader + part.Length);
            if (_inHeader == HeaderLength)
                OnHeader();
        }

        _toSkip -= bytes.Length;
    }

    private void OnHeader()
    {
        var (length, xid, error) = (IntAt(0), IntAt(4), IntAt(16));
        (_toSkip, _inHeader) = (sizeof(int) + length - HeaderLength, 0);
        if (xid == Reply.EventXid)
        {
            Events++;
        }
        else if (xid != Reply.PingXid)
        {
            Errors += error == 0 ? 0 : 1;
            Replies++;
            _answered.Release();
        }

        int IntAt(int offset) => BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(offset));
    }
}
