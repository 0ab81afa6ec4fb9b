using System.Net;
using System.Net.Sockets;
using Quoll.Hosting.Clients;
using Quoll.Protocol.Platform;
using Quoll.Server.Ports;

namespace Quoll.Server.Epoll;

/// <summary>
/// A connection for which a <see cref="Poller"/> waits. Once .NET has waited for a socket, each packet also wakes a
/// thread of .NET's. So the poller waits even for the connect and for the first byte.
/// </summary>
internal sealed class PolledSocket(Socket socket, Poller poller, int bufferSize) : SocketConnection(socket, bufferSize)
{
    /// <summary>The results of <see cref="Receive"/> and <see cref="Send"/> that are no number of bytes.</summary>
    public const int WouldBlock = -1, Failed = -2;

    private volatile IPolled? _served;
    private volatile Incoming _incoming;
    private TaskCompletionSource? _nextEvent;
#pragma warning disable CA2213 // It holds no resource, and the poller may still report an event.
    private CancellationTokenSource? _ended;
#pragma warning restore CA2213

    /// <summary>The poller's report since the stream's last receive.</summary>
    private enum Incoming
    {
        Nothing,
        Bytes,

        /// <summary>No further event follows, and no receive has to wait.</summary>
        End,
    }

    public Poller Poller => poller;

    /// <summary>Called on the poller's thread after each event, for a reader that does not use the stream.</summary>
    public Action? OnEvent { get => Volatile.Read(ref field); set => Interlocked.Exchange(ref field, value); }

    /// <summary>False if there was no event since the last <see cref="ReceiveReported"/>.</summary>
    public bool HasReported => _incoming != Incoming.Nothing || IsAborted;

    /// <summary>Its number at the poller. Unlike a descriptor, a late event cannot find it reused.</summary>
    public uint Number { get; set; }

    public override CancellationToken ConnectionClosed
    {
        get
        {
            var ended = LazyInitializer.EnsureInitialized(ref _ended, () => new CancellationTokenSource());
            return _incoming == Incoming.End ? new CancellationToken(canceled: true) : ended.Token;
        }

        set => throw new NotSupportedException();
    }

    public override void Begin()
    {
        ReadAddresses();
        poller.Add(this);
    }

    public override async Task ConnectAsync(IPEndPoint remote, CancellationToken stop)
    {
        Socket.Blocking = false;
        try
        {
#pragma warning disable CA1849 // The socket does not block.
            Socket.Connect(remote);
#pragma warning restore CA1849
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.WouldBlock)
        {
            // The socket becomes writable when the attempt has ended.
        }

        poller.Add(this);
        await RetryAsync(() => Socket.Poll(0, SelectMode.SelectWrite) ? 0 : WouldBlock, stop);
        if (Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
            throw new SocketException(error);
        ReadAddresses();
    }

    /// <summary>Returns the first byte, and leaves it in the socket; -1 if the connection ends before.</summary>
    public async Task<int> PeekAsync(CancellationToken timeout)
    {
        var first = new byte[1];
        await using (timeout.Register(() => Shutdown(SocketShutdown.Both)))
            return await RetryAsync(Peek, CancellationToken.None) > 0 ? first[0] : -1;

        int Peek() => Receive(first, Libc.Peek) is var count and not Failed ? count : 0;
    }

    /// <summary>Passes the socket's events to a client's connection, or with null to the pipes again.</summary>
    public void ServeBy(IPolled? connection)
    {
        _served = connection;
        poller.Rearm(this);
    }

    public int Receive(Span<byte> buffer, int flags = 0) =>
        IsAborted ? Failed : ResultOf(Libc.Receive(Socket.SafeHandle, buffer, buffer.Length, flags | Libc.DontWait));

    /// <summary>
    /// Receives once for each event, so that a busy connection cannot keep the poller from the others. With an empty
    /// buffer, it only tells whether there was an event.
    /// </summary>
    public int ReceiveReported(Span<byte> buffer)
    {
        if (!HasReported)
            return WouldBlock;
        if (buffer.IsEmpty)
            return 0;
        Interlocked.CompareExchange(ref _incoming, Incoming.Nothing, Incoming.Bytes);
        var count = Receive(buffer);
        if (count == buffer.Length)
            poller.Rearm(this);
        return count;
    }

    public int Send(ReadOnlySpan<byte> bytes) =>
        ResultOf(Libc.Send(Socket.SafeHandle, bytes, bytes.Length, Libc.DontWait | Libc.NoSignal));

    /// <summary>Sends the header, names and stat of a list in one call, without copying them.</summary>
    public unsafe int SendTogether(ReadOnlySpan<ReplyPart> parts)
    {
        var vectors = stackalloc Libc.Vector[parts.Length];
        return ResultOf(PinAndSend(parts, new Libc.Message { Vectors = vectors }));
    }

    /// <summary>Repeats a call after each event of the socket, until it no longer has to wait.</summary>
    /// <exception cref="IOException">The call has failed.</exception>
    public async ValueTask<int> RetryAsync(Func<int> call, CancellationToken stop)
    {
        while (true)
        {
            var fresh = new TaskCompletionSource(
                ContinuesInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);
            var next = Interlocked.CompareExchange(ref _nextEvent, fresh, null) ?? fresh;
            if (call() is var count and not WouldBlock)
                return count == Failed ? throw new IOException("the connection is broken") : count;
            await next.Task.WaitAsync(stop);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        poller.Remove(this);
        await base.DisposeAsync();
        Interlocked.Exchange(ref _nextEvent, null)?.SetResult();
    }

    /// <inheritdoc cref="IPolled.OnReady"/>
    public void OnReady(Readiness readiness)
    {
        if (_served is { } served)
        {
            served.OnReady(readiness);
            return;
        }

        if ((readiness & (Readiness.Ended | Readiness.Broken)) != 0)
        {
            Interlocked.Exchange(ref _incoming, Incoming.End);
            _ = _ended?.CancelAsync();
        }
        else if ((readiness & Readiness.Readable) != 0)
        {
            _incoming = Incoming.Bytes;
        }

        Interlocked.Exchange(ref _nextEvent, null)?.SetResult();
        OnEvent?.Invoke();
    }

    protected override Stream OpenStream() => new PolledStream(this);

    protected override void OnAborted() => poller.Rearm(this);

    // Each level keeps one part in its place until the call returns.
    private unsafe nint PinAndSend(ReadOnlySpan<ReplyPart> parts, Libc.Message message)
    {
        if (parts.IsEmpty)
            return Libc.SendMessage(Socket.SafeHandle, message, Libc.DontWait | Libc.NoSignal);
        fixed (byte* start = parts[0].Bytes.Span)
        {
            message.Vectors[message.Count++] = new Libc.Vector((nint)start, parts[0].Length);
            return PinAndSend(parts[1..], message);
        }
    }

    private static int ResultOf(nint result) => result switch
    {
        >= 0 => (int)result,
        _ => Libc.LastError == Libc.WouldBlock ? WouldBlock : Failed,
    };
}
