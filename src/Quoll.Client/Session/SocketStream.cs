using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.Client.Session;

/// <summary>
/// TCP without the thread pool, on which .NET completes every asynchronous operation of a socket. The connection's
/// thread opens and reads the stream, and blocks. A write never blocks, so any thread may send. What the socket does
/// not take waits for <see cref="Drain"/>.
/// </summary>
internal sealed class SocketStream : Stream
{
    /// <summary>A shutdown may not end a wait on every system.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly Socket _socket;
    private readonly LinkedList<ReadOnlyMemory<byte>> _unsent = [];
    private readonly CancellationToken _ended;

    private SocketStream(Socket socket, CancellationToken ended)
    {
        (_socket, _ended) = (socket, ended);
        ended.UnsafeRegister(static stream => ((SocketStream)stream!).Shut(), this);
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Connects by the rules of <see cref="AddressRace"/>. The token also ends the stream.</summary>
    public static SocketStream Open(IPAddress[] addresses, int port, CancellationToken ended)
    {
        var (waiting, running) = (new Queue<IPAddress>(addresses), new List<Socket>());
        var failure = new SocketException((int)SocketError.HostNotFound);
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                ended.ThrowIfCancellationRequested();
                try
                {
                    if (waiting.TryDequeue(out var next))
                        running.Add(Begin(next, port));
                    if (TryTakeConnected(running) is { } socket)
                        return new SocketStream(socket, ended);
                }
                catch (SocketException e)
                {
                    failure = e;
                }
            }

            throw failure;
        }
        finally
        {
            running.ForEach(socket => socket.Dispose());
        }
    }

    public override int Read(Span<byte> buffer)
    {
        while (true)
        {
            Wait(SelectMode.SelectRead);
            var count = _socket.Receive(buffer, SocketFlags.None, out var error);
            if (!IsWouldBlock(error))
                return count;
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_unsent)
        {
            var rest = _unsent.Count == 0 ? buffer[Send(buffer)..] : buffer;
            if (!rest.IsEmpty)
                _unsent.AddLast(rest.ToArray());
        }
    }

    /// <summary>Sends what earlier writes have left. False if the socket is full, and this call may not wait.</summary>
    public bool Drain(bool waits)
    {
        while (!TrySendRest())
        {
            if (!waits)
                return false;
            Wait(SelectMode.SelectWrite);
        }

        return true;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        // A sender may wait for the socket, and closing it would wait for that sender.
        Shut();
        _socket.Dispose();
        base.Dispose(disposing);
    }

    private static Socket Begin(IPAddress address, int port)
    {
        var (socket, remote) = AddressRace.SocketFor(address, port);
        try
        {
            (socket.NoDelay, socket.Blocking) = (true, false);
            socket.Connect(remote);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The attempt is under way.
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return socket;
    }

    private static Socket? TryTakeConnected(List<Socket> running)
    {
        List<Socket> ready = [.. running], failed = [.. running];
        Socket.Select(null, ready, failed, AddressRace.Delay);
        if (ready.Concat(failed).FirstOrDefault() is not { } socket)
            return null;
        running.Remove(socket);
        var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
        if (error == 0)
            return socket;
        socket.Dispose();
        throw new SocketException(error);
    }

    private static bool IsWouldBlock(SocketError error) => error switch
    {
        SocketError.Success => false,
        SocketError.WouldBlock => true,
        _ => throw new IOException(new SocketException((int)error).Message, new SocketException((int)error)),
    };

    private int Send(ReadOnlySpan<byte> bytes)
    {
        var count = _socket.Send(bytes, SocketFlags.None, out var error);
        return IsWouldBlock(error) ? Math.Max(count, 0) : count;
    }

    private bool TrySendRest()
    {
        lock (_unsent)
        {
            while (_unsent.First is { } rest)
            {
                rest.Value = rest.Value[Send(rest.Value.Span)..];
                if (!rest.Value.IsEmpty)
                    return false;
                _unsent.RemoveFirst();
            }

            return true;
        }
    }

    // The reading thread writes, too, in the TLS handshake. No sender follows those bytes.
    private void Wait(SelectMode mode)
    {
        _ended.ThrowIfCancellationRequested();
        while (!_socket.Poll(LookEvery, mode))
        {
            _ended.ThrowIfCancellationRequested();
            TrySendRest();
        }
    }

    private void Shut()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It is closed already.
        }
    }
}
