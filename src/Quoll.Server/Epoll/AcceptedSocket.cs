using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Epoll;

/// <summary>
/// A connection that a <see cref="Poller"/> serves, unless somebody asks for its pipes. Once .NET has waited for a
/// socket, each packet also wakes a thread of .NET's. So the poller waits even for the first byte.
/// </summary>
internal sealed class AcceptedSocket : ConnectionContext, IConnectionSocketFeature, IPolled
{
    private readonly TaskCompletionSource<int> _firstByte = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Func<Socket, ConnectionContext> _openPipes;
    private volatile ConnectionContext? _pipes;
    private volatile bool _isAborted;

    public AcceptedSocket(Socket socket, Poller poller, Func<Socket, ConnectionContext> openPipes)
    {
        (Socket, Poller, _openPipes) = (socket, poller, openPipes);
        RemoteEndPoint = socket.RemoteEndPoint;
        Features.Set<IConnectionSocketFeature>(this);
    }

    public Socket Socket { get; }

    public Poller Poller { get; }

    public bool IsAborted => _isAborted;

    public override IDuplexPipe Transport
    {
        get => (_pipes ??= _openPipes(Socket)).Transport;
        set => throw new NotSupportedException();
    }

    /// <summary>Known once the connection has pipes.</summary>
    public override System.Net.EndPoint? LocalEndPoint
    {
        get => _pipes?.LocalEndPoint;
        set => throw new NotSupportedException();
    }

    public override string ConnectionId { get; set; } = "";

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get => field ??= new Dictionary<object, object?>(); set; }

    /// <summary>Returns the first byte, and leaves it in the socket; -1 if the connection ends before.</summary>
    /// <exception cref="IOException">The system cannot watch another socket.</exception>
    public async Task<int> PeekAsync(CancellationToken timeout)
    {
        Poller.Add(Socket.SafeHandle, this);
        await using (timeout.Register(() => Shutdown(SocketShutdown.Both)))
            return await _firstByte.Task;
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
        if (_pipes is { } pipes)
            await pipes.DisposeAsync();
        else if (_isAborted)
            Socket.Close(timeout: 0);   // the kernel drops the bytes that the client has not taken
        else
            Socket.Dispose();
        await base.DisposeAsync();
    }

    void IPolled.OnReady(Readiness readiness)
    {
        var count = Libc.Receive(Socket.SafeHandle, Poller.Scratch, 1, Libc.Peek | Libc.DontWait);
        if (count < 0 && Libc.LastError == Libc.WouldBlock)
            return;
        Poller.Remove(Socket.SafeHandle);
        _firstByte.SetResult(count > 0 ? Poller.Scratch[0] : -1);
    }
}
