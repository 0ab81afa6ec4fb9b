using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Ports;

/// <summary>
/// A TCP connection with a client or another server. Its pipes read only on request, and a flush ends when the socket
/// has all bytes. They use a <see cref="NetworkStream"/>, unless a derived class waits for the socket in another way.
/// </summary>
/// <param name="socket">An accepted socket, or a new one for <see cref="ConnectAsync"/>.</param>
/// <param name="bufferSize">The most bytes of one receive. An idle connection has no buffer.</param>
internal class SocketConnection(Socket socket, int bufferSize = SocketConnection.PeerBuffer) : ConnectionContext
{
    /// <summary>There are few other servers, but thousands of clients may hold a buffer at once.</summary>
    public const int PeerBuffer = 32 * 1024, ClientBuffer = 4 * 1024;

    private readonly bool _wasAccepted = socket.Connected;
    private Pipes? _pipes;
    private volatile bool _isAborted;

    public Socket Socket => socket;

    public bool IsAborted => _isAborted;

    /// <summary>The other side has closed the connection. Valid only while nobody reads.</summary>
    public bool HasEnded => _isAborted || (socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0);

    /// <summary>
    /// The other side has closed the connection, or its sending half. Only Linux shows that while bytes are unread.
    /// </summary>
    public bool HasReceivedEnd
    {
        get
        {
            try
            {
                return socket.IsClosedByOtherSide();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // An emulation of Linux may lack the option. Its clients must still be able to write.
                return e is ObjectDisposedException;
            }
        }
    }

    /// <summary>Readers may continue on the thread that waits for sockets. Set this after the login.</summary>
    public bool ContinuesInline { get; set; }

    public override IDuplexPipe Transport
    {
        get => _pipes ?? Interlocked.CompareExchange(ref _pipes, new Pipes(OpenStream(), bufferSize), null) ?? _pipes;
        set => throw new NotSupportedException();
    }

    public override string ConnectionId { get; set; } = "";

    public override IFeatureCollection Features => field ??= new FeatureCollection();

    public override IDictionary<object, object?> Items { get => field ??= new Dictionary<object, object?>(); set; }

    /// <summary>Prepares a socket that is connected.</summary>
    /// <exception cref="SocketException">The other side has reset the connection meanwhile.</exception>
    /// <exception cref="IOException">The system cannot watch another socket.</exception>
    public virtual void Begin()
    {
        ReadAddresses();
        _ = Transport;   // a NetworkStream cannot be created once the socket has failed
    }

    /// <inheritdoc cref="Begin"/>
    public virtual async Task ConnectAsync(IPEndPoint remote, CancellationToken stop)
    {
        await socket.ConnectAsync(remote, stop);
        Begin();
    }

    public void KeepAlive() => socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);

    public void Shutdown(SocketShutdown halves)
    {
        try
        {
            socket.Shutdown(halves);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is closed already.
        }
    }

    /// <summary>Ends pending reads and writes, on any thread.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        _isAborted = true;
        Shutdown(SocketShutdown.Both);
        OnAborted();
    }

    public override ValueTask DisposeAsync()
    {
        if (_pipes is not null && !_isAborted)
            DiscardUnread();
        Close();
        _isAborted = true;
        return base.DisposeAsync();
    }

    protected virtual Stream OpenStream() => new NetworkStream(socket);

    // On Windows, a shutdown does not end a send that waits.
    protected virtual void OnAborted() => Close();

    protected void ReadAddresses()
    {
        socket.NoDelay = true;
        RemoteEndPoint = socket.RemoteEndPoint ?? throw new SocketException((int)SocketError.ConnectionReset);
        LocalEndPoint = socket.LocalEndPoint;
    }

    private void Close()
    {
        if (_isAborted && _wasAccepted)
            socket.Close(timeout: 0);   // the kernel drops the bytes that the caller has not taken
        else
            socket.Dispose();
    }

    // With unread bytes, such as a close_notify, the kernel would reset the connection and drop the last answer.
    private void DiscardUnread()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
            socket.Blocking = false;
            socket.Receive(stackalloc byte[4096], SocketFlags.None, out _);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has failed, so no answer is left to protect.
        }
    }

    private sealed class Pipes(Stream stream, int size) : IDuplexPipe
    {
        public PipeReader Input { get; } =
            PipeReader.Create(stream, new(bufferSize: size, leaveOpen: true, useZeroByteReads: true));

        public PipeWriter Output { get; } = PipeWriter.Create(stream, new(minimumBufferSize: size, leaveOpen: true));
    }
}
