using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Quoll.Hosting.Clients;
using Quoll.Server.Epoll;
using Quoll.Server.Loop;
using Quoll.Server.Ports;
using Quoll.Server.Tls;

namespace Quoll.Server.Peers;

/// <summary>
/// Reads a link straight from its socket, on the poller's thread. A pipe allocates for each packet, and makes a lone
/// write on three servers a tenth slower.
/// </summary>
internal sealed class PolledLinkReader(ConnectionContext context, PolledSocket socket, PeerLink link, PeerLoop loop)
    : ILinkReader
{
    // The link continues inline, so that the peer learns of the end even while the thread pool is blocked.
    private readonly TaskCompletionSource _ended = new();
    private readonly FrameBuffer _decrypted = new();
    private MemoryTls? _tls;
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
        var ahead = context.Transport.Input.TryRead(out var read) ? read.Buffer : ReadOnlySequence<byte>.Empty;
        if (context is SecureConnection secure)
        {
            _decrypted.Append(ahead.ToArray());
            _tls = secure.LeaveInput(ownBuffer: new byte[TlsStream.MaxRecord]);
            ahead = Decrypt(_tls, records: default);
        }

        link.Offer(ahead);
        loop.Run();
        return _ended.Task;
    }

    public void Resume()
    {
        _decrypted.Clear();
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
            link.Offer(_tls is null ? new(_buffer, 0, count) : Decrypt(_tls, _buffer.AsMemory(0, count)));
            return;
        }

        if (count != PolledSocket.WouldBlock)
            Stop();
        Resume();
    }

    // The loop still gets the bytes that came before a close_notify or a corrupt record.
    private ReadOnlySequence<byte> Decrypt(MemoryTls tls, ReadOnlyMemory<byte> records)
    {
        tls.Decrypt(records, _decrypted);
        if (tls.HasEnded)
            Stop();
        return _decrypted.Sequence;
    }
}
