using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Quoll.TestKit;

/// <summary>Relays connections to servers. A test can delay them, limit their speed, or cut them.</summary>
internal sealed class RelaySet : IAsyncDisposable
{
    private const int Chunk = 16 * 1024;
    private readonly Dictionary<EndPoint, TcpListener> _listeners = [];
    private readonly ConcurrentStack<(EndPoint Server, MemoryStream Bytes)> _heard = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<Socket> _sockets = [];
    private volatile bool _isCut;

    /// <summary>The delay of each byte.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The bandwidth of a connection in each direction.</summary>
    public int BytesPerSecond { get; set; } = int.MaxValue;

    /// <summary>Opens the stream to a server. A <see cref="FrameStream"/> can change the replies.</summary>
    public Func<Socket, NetworkStream> OpenStream { get; init; } = socket => new NetworkStream(socket);

    /// <summary>Returns the loopback port that is relayed to a server's port.</summary>
    public int To(EndPoint server)
    {
        if (!_listeners.TryGetValue(server, out var listener))
        {
            _listeners[server] = listener = new TcpListener(IPAddress.Loopback, LoopbackPorts.Free());
            listener.Start();
            _ = AcceptAsync(listener, server);
        }

        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    /// <summary>Returns the address that is relayed to a server's address.</summary>
    public string To(string server) => $"127.0.0.1:{To(IPEndPoint.Parse(server))}";

    /// <summary>Breaks all connections, and refuses new ones until <see cref="Mend"/>.</summary>
    public void Cut()
    {
        _isCut = true;
        while (_sockets.TryTake(out var socket))
            socket.Dispose();
    }

    public void Mend() => _isCut = false;

    /// <summary>The first bytes that were sent to a server on each connection to it, the latest first.</summary>
    public IEnumerable<byte[]> Heard(EndPoint server) => _heard.Where(each => each.Server.Equals(server))
        .Select(each =>
        {
            lock (each.Bytes)
                return each.Bytes.ToArray();
        });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var listener in _listeners.Values)
            listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(TcpListener listener, EndPoint server)
    {
        try
        {
            while (true)
                _ = RelayAsync(await listener.AcceptSocketAsync(_stop.Token), server);
        }
        catch (Exception e) when (IsEnd(e))
        {
            // Disposed.
        }
    }

    private async Task RelayAsync(Socket caller, EndPoint server)
    {
        using var called = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using (caller)
        {
            caller.NoDelay = true;
            _sockets.Add(caller);
            _sockets.Add(called);
            if (_isCut)
                return;
            try
            {
                await called.ConnectAsync(server, _stop.Token);
                var heard = new MemoryStream();
                _heard.Push((server, heard));
                await using NetworkStream near = new(caller), far = OpenStream(called);
                await Task.WhenAll(PumpAsync(near, far, heard), PumpAsync(far, near));
            }
            catch (Exception e) when (IsEnd(e))
            {
                // If one side closes, close the other.
            }
        }
    }

    private async Task PumpAsync(NetworkStream from, NetworkStream to, MemoryStream? heard = null)
    {
        // Bounded: a slow receiver slows the sender.
        var underway = Channel.CreateBounded<(byte[] Bytes, DateTime Due)>(256);
        var sending = SendAsync(underway.Reader, to);
        var buffer = new byte[Chunk];
        try
        {
            while (await from.ReadAsync(buffer, _stop.Token) is > 0 and var read)
            {
                Note(heard, buffer.AsSpan(0, read));
                await underway.Writer.WriteAsync((buffer[..read], DateTime.UtcNow + Delay), _stop.Token);
            }
        }
        finally
        {
            underway.Writer.Complete();
            await sending;
        }
    }

    private async Task SendAsync(ChannelReader<(byte[] Bytes, DateTime Due)> underway, NetworkStream to)
    {
        var free = DateTime.MinValue;
        await foreach (var (bytes, due) in underway.ReadAllAsync(_stop.Token))
        {
            var at = due > free ? due : free;
            if (at - DateTime.UtcNow is { Ticks: > 0 } wait)
                await Task.Delay(wait, _stop.Token);
            await to.WriteAsync(bytes, _stop.Token);
            free = DateTime.UtcNow + TimeSpan.FromSeconds((double)bytes.Length / BytesPerSecond);
        }

        to.Socket.Shutdown(SocketShutdown.Send);
    }

    private static void Note(MemoryStream? heard, ReadOnlySpan<byte> bytes)
    {
        if (heard is null)
            return;
        lock (heard)
        {
            if (heard.Length < Chunk)
                heard.Write(bytes);
        }
    }

    private static bool IsEnd(Exception e) =>
        e is IOException or SocketException or OperationCanceledException or ObjectDisposedException;
}
