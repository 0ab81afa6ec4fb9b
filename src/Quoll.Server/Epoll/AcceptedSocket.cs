using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Quoll.Hosting.Clients;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Epoll;

/// <summary>
/// A connection that a <see cref="Poller"/> serves, unless somebody asks for its pipes. Once .NET has waited for a
/// socket, each packet also wakes a thread of .NET's. So the poller waits even for the first byte.
/// </summary>
internal sealed class AcceptedSocket : ConnectionContext, IConnectionSocketFeature
{
    /// <summary>The results of <see cref="Receive"/> and <see cref="Send"/> that are no number of bytes.</summary>
    public const int WouldBlock = -1, Failed = -2;

    private readonly Func<Socket, ConnectionContext> _openPipes;
    private volatile ConnectionContext? _pipes;
    private volatile bool _isAborted;
    private volatile IPolled? _served;
    private TaskCompletionSource? _nextEvent;
#pragma warning disable CA2213 // Neither holds a resource, and the poller may still report an event.
    private volatile CancellationTokenSource? _ended;
    private PolledStream? _stream;
#pragma warning restore CA2213

    public AcceptedSocket(Socket socket, Poller poller, Func<Socket, ConnectionContext> openPipes)
    {
        (Socket, Poller, _openPipes) = (socket, poller, openPipes);
        RemoteEndPoint = socket.RemoteEndPoint;
        Features.Set<IConnectionSocketFeature>(this);
    }

    public Socket Socket { get; }

    public Poller Poller { get; }

    /// <summary>Its number at the poller. Unlike a descriptor, a late event cannot find it reused.</summary>
    public uint Number { get; set; }

    public bool IsAborted => _isAborted;

    public override IDuplexPipe Transport
    {
        get => _stream ?? (_pipes ??= _openPipes(Socket)).Transport;
        set => throw new NotSupportedException();
    }

    public override System.Net.EndPoint? LocalEndPoint
    {
        get => Socket.LocalEndPoint;
        set => throw new NotSupportedException();
    }

    public override string ConnectionId { get; set; } = "";

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get => field ??= new Dictionary<object, object?>(); set; }

    /// <summary>Returns the first byte, and leaves it in the socket; -1 if the connection ends before.</summary>
    /// <exception cref="IOException">The system cannot watch another socket.</exception>
    public async Task<int> PeekAsync(CancellationToken timeout)
    {
        var first = new byte[1];
        Poller.Add(this);
        await using (timeout.Register(() => Shutdown(SocketShutdown.Both)))
            return await RetryAsync(Peek, CancellationToken.None) > 0 ? first[0] : -1;

        int Peek() => Receive(first, Libc.Peek) is var count and not Failed ? count : 0;
    }

    /// <summary>A TLS handshake follows, after which the poller may serve the connection.</summary>
    public void UsePolledPipes()
    {
        (_stream, _ended) = (new PolledStream(this), new CancellationTokenSource());
        ConnectionClosed = _ended.Token;
        Poller.Rearm(this);
    }

    /// <summary>Passes the socket's events to a client's connection, or with null to the pipes again.</summary>
    public void ServeBy(IPolled? connection)
    {
        _served = connection;
        Poller.Rearm(this);
    }

    public int Receive(Span<byte> buffer, int flags = 0) =>
        _isAborted ? Failed : ResultOf(Libc.Receive(Socket.SafeHandle, buffer, buffer.Length, flags | Libc.DontWait));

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
            var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var next = Interlocked.CompareExchange(ref _nextEvent, fresh, null) ?? fresh;
            if (call() is var count and not WouldBlock)
                return count == Failed ? throw new IOException("the connection is broken") : count;
            await next.Task.WaitAsync(stop);
        }
    }

    /// <summary>Ending both halves makes the poller report the socket.</summary>
    public void Shutdown(SocketShutdown halves)
    {
        try
        {
            Socket.Shutdown(halves);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is closed already.
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _isAborted = true;
        _pipes?.Abort(abortReason);
        Shutdown(SocketShutdown.Both);
    }

    public override async ValueTask DisposeAsync()
    {
        Poller.Remove(this);

        // With unread bytes, such as a close_notify, the kernel would reset the connection and drop the last answer.
        if (_stream is not null)
            Receive(new byte[4096]);
        if (_pipes is { } pipes)
            await pipes.DisposeAsync();
        else if (_isAborted)
            Socket.Close(timeout: 0);   // the kernel drops the bytes that the client has not taken
        else
            Socket.Dispose();
        Interlocked.Exchange(ref _nextEvent, null)?.SetResult();
        await base.DisposeAsync();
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
            _ = _ended?.CancelAsync();
        Interlocked.Exchange(ref _nextEvent, null)?.SetResult();
    }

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
