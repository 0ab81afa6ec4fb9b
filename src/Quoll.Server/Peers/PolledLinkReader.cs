using System.Buffers;
using Quoll.Server.Epoll;
using Quoll.Server.Loop;
using Quoll.Server.Ports;

namespace Quoll.Server.Peers;

/// <summary>
/// Reads a link without TLS straight from its socket, on the poller's thread. A pipe allocates for each packet, and
/// makes a lone write on three servers a tenth slower.
/// </summary>
internal sealed class PolledLinkReader(PolledSocket socket, PeerLink link, PeerLoop loop) : ILinkReader
{
    // The link continues inline, so that the peer learns of the end even while the thread pool is blocked.
    private readonly TaskCompletionSource _ended = new();
    private byte[]? _buffer;
    private volatile Reading _reading = Reading.Taken;

    private enum Reading
    {
        /// <summary>The next thread that finds an event may receive.</summary>
        Polling,

        /// <summary>A thread receives, or the loop has yet to copy the bytes.</summary>
        Taken,

        Stopped,
    }

    public Task RunAsync()
    {
        socket.OnEvent = Read;

        // The login may have read ahead; it must not mark those bytes as examined, or TryRead would miss them. The loop
        // resumes this reader when it has taken them, even if there are none.
        link.Offer(socket.Transport.Input.TryRead(out var ahead) ? ahead.Buffer : ReadOnlySequence<byte>.Empty);
        loop.Run();
        return _ended.Task;
    }

    public void Resume()
    {
        if (Interlocked.CompareExchange(ref _reading, Reading.Polling, Reading.Taken) == Reading.Stopped)
            _ended.TrySetResult();
        else
            Read();
    }

    public void Stop()
    {
        if (Interlocked.Exchange(ref _reading, Reading.Stopped) == Reading.Polling)
            _ended.TrySetResult();
    }

    // Both callers, the poller and the loop, run the peer afterwards. The bytes always wait for a new step, because
    // leases need a time from after their arrival.
    private void Read()
    {
        if (!socket.HasReported
            || Interlocked.CompareExchange(ref _reading, Reading.Taken, Reading.Polling) != Reading.Polling)
            return;
        var count = socket.ReceiveReported(_buffer ??= new byte[SocketConnection.PeerBuffer]);
        if (count > 0)
        {
            link.Offer(new ReadOnlySequence<byte>(_buffer, 0, count));
            return;
        }

        if (count != PolledSocket.WouldBlock)
            Stop();
        Resume();
    }
}
