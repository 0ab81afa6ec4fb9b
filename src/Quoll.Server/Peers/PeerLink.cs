using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Server.Epoll;
using Quoll.Server.Loop;
using Quoll.Server.Ports;
using Quoll.Server.Tls;

namespace Quoll.Server.Peers;

/// <summary>
/// A connection between the quorum ports of two servers. An <see cref="ILinkReader"/> receives; all else happens on the
/// loop. Data is sent in order: bytes at once, and parts of the history by a temporary thread, which reads them from
/// disk.
/// </summary>
internal sealed class PeerLink(PeerLoop loop, PeerLinks links)
{
    /// <summary>Waiting bytes are kept in buffers of this size. The peer limits their total.</summary>
    private const int BufferSize = 64 * 1024;

    /// <summary>The most buffers in one flush.</summary>
    private const int BuffersAtOnce = 16;

    /// <summary>The interval (ms) at which the host reports to the peer that the other server is reading a part of the history.</summary>
    private const int SignOfLifeInterval = 100;

    private readonly Queue<Outgoing> _waiting = new();
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ConnectionContext? _context;
    private ILinkReader? _reader;
    private ReadOnlySequence<byte> _arrived;
    private byte[] _received = [];
    private int _start;
    private int _end;
    private ArrayBufferWriter<byte>? _last;   // the last buffer that waits, if bytes can be added to it
    private bool _kept;      // the last bytes read have been copied: reading may continue
    private bool _unflushed;
    private bool _busy;      // a flush or a part of the history is under way
    private bool _closing;
    private bool _ended;

    /// <summary>The peer's record of this connection.</summary>
    public Link? Link { get; set; }

    /// <summary>The other server's address, for the log.</summary>
    public string Remote { get; private set; } = "";

    public override string ToString() => Remote;

    /// <summary>The time at which the peer closed the connection.</summary>
    public Instant ClosingSince { get; private set; }

    /// <summary>On the list of links to flush at the end of the step.</summary>
    public bool Touched { get; set; }

    /// <summary>The peer has closed the connection, and receives no more events of it.</summary>
    public bool ClosedByPeer { get; private set; }

    /// <summary>There are received bytes that the peer has not taken yet.</summary>
    public bool HasReceived => _end > _start && !_ended;

    /// <summary>Reads until the connection ends, and the loop has handled its end.</summary>
    /// <param name="context">The connection.</param>
    /// <param name="begin">Reports the new connection to the peer.</param>
    public async Task RunAsync(ConnectionContext context, Action<QuorumPeer> begin)
    {
        _reader = context.Tcp is PolledSocket polled
            ? new PolledLinkReader(context, polled, this, loop)
            : new PipeLinkReader(context.Transport.Input, this, loop);
        Remote = RemoteAddress.Of(context.RemoteEndPoint);
        context.Tcp?.ContinuesInline = true;
        loop.Post(peer =>
        {
            _context = context;
            begin(peer);
        });
        try
        {
            await _reader.RunAsync();
        }
        finally
        {
            // The loop writes to the pipes, so they must exist until it has handled this input.
            loop.Post(new Input(InputKind.LinkEnded, this));
            await _released.Task;
        }
    }

    /// <summary>Queues received bytes for the loop. They must stay valid until it resumes the reader.</summary>
    public void Offer(ReadOnlySequence<byte> bytes)
    {
        _arrived = bytes;
        loop.Enqueue(new Input(InputKind.LinkReceived, this));
    }

    /// <summary>On the loop: copies the received bytes, and lets the reader continue unless too many wait.</summary>
    public void OnReceived(QuorumPeer peer)
    {
        Keep(_arrived);
        _kept = true;
        Feed(peer);
    }

    /// <summary>
    /// On the loop: passes the waiting bytes to the peer. It leaves incomplete packets, and packets that must wait for the disk.
    /// </summary>
    public void Feed(QuorumPeer peer)
    {
        if (!_ended && Link is { } link)
        {
            _start += peer.OnBytes(link, _received.AsSpan(_start, _end - _start));
            if (_start == _end)
                _start = _end = 0;
        }

        if (_kept && (_ended || _end - _start <= links.MaxPacketSize))
            Resume();
    }

    /// <summary>On the loop: sends bytes.</summary>
    public void Send(ReadOnlySpan<byte> bytes)
    {
        if (_ended || _closing)
            return;
        if (!_busy && _waiting.Count == 0 && _context is { } context)
        {
            context.Transport.Output.Write(bytes);
            _unflushed = true;
            return;
        }

        Enqueue(bytes);
    }

    /// <summary>On the loop: sends a part of the history, after all earlier data.</summary>
    public void Send(in PeerEffect part)
    {
        if (_ended || _closing)
            return;
        _waiting.Enqueue(new Outgoing(null, part));
        _last = null;
    }

    /// <summary>On the loop: closes the connection once all data is sent.</summary>
    public void CloseWhenSent()
    {
        _closing = true;
        ClosedByPeer = true;
        ClosingSince = PeerLoop.Now;
    }

    /// <summary>On the loop: flushes the data of this step.</summary>
    public void Flush()
    {
        Touched = false;
        while (!_ended && !_busy && _context is { } context && (_unflushed || _waiting.Count > 0))
        {
            WriteWaiting(context.Transport.Output);
            if (_unflushed)
                BeginFlush(context.Transport.Output);
            else if (_waiting.TryDequeue(out var outgoing))
                BeginPart(context.Transport.Output, outgoing.Part);
        }

        if (_closing && !_ended && !_busy)
            Finish();
    }

    /// <summary>On the loop: a flush or a part of the history is complete, or has failed.</summary>
    public void OnSent(bool well)
    {
        _busy = false;
        if (!well)
            Abort();
        if (_ended)
            _released.TrySetResult();
    }

    /// <summary>On the loop: the connection has ended.</summary>
    public void OnEnded()
    {
        // After an orderly close, a reset would drop the last bytes.
        if (!_ended)
            _context?.Abort();
        _ended = true;
        if (!_busy)
            _released.TrySetResult();
    }

    /// <summary>Ends the connection at once.</summary>
    public void Abort()
    {
        _closing = true;
        _waiting.Clear();
        if (_context is not { } context)
            return;
        context.Abort();
        _reader!.Stop();
    }

    private void Resume()
    {
        _kept = false;
        _reader!.Resume();
    }

    private void Keep(ReadOnlySequence<byte> bytes)
    {
        var length = (int)bytes.Length;
        if (_received.Length - _end < length)
        {
            var kept = _end - _start;
            var larger = _received.Length - kept >= length
                ? _received
                : LargeArray.Zeroed<byte>(Math.Max(_received.Length * 2, kept + length));
            _received.AsSpan(_start, kept).CopyTo(larger);
            (_end, _start) = (kept, 0);
            _received = larger;
        }

        bytes.CopyTo(_received.AsSpan(_end));
        _end += length;
    }

    private void Enqueue(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_last is not { FreeCapacity: > 0 } last)
                _waiting.Enqueue(new Outgoing(_last = last = new ArrayBufferWriter<byte>(BufferSize), default));
            var length = Math.Min(bytes.Length, last.FreeCapacity);
            last.Write(bytes[..length]);
            bytes = bytes[length..];
        }
    }

    private void WriteWaiting(PipeWriter output)
    {
        for (var i = 0; i < BuffersAtOnce && _waiting.TryPeek(out var next) && next.Bytes is { } bytes; i++)
        {
            _waiting.Dequeue();
            if (bytes == _last)
                _last = null;
            output.Write(bytes.WrittenSpan);
            _unflushed = true;
        }
    }

    private void BeginFlush(PipeWriter output)
    {
        _unflushed = false;
        ValueTask<FlushResult> flush;
        try
        {
            flush = output.FlushAsync();
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException or InvalidOperationException)
        {
            Abort();
            return;
        }

        if (flush.IsCompletedSuccessfully)
            return;
        _busy = true;
        _ = AwaitAsync(flush);
    }

    private async Task AwaitAsync(ValueTask<FlushResult> flush)
    {
        var well = true;
        try
        {
            await flush;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException or InvalidOperationException)
        {
            well = false;
        }

        loop.Post(new Input(InputKind.LinkSent, this, well ? 1 : 0));
    }

    private void BeginPart(PipeWriter output, PeerEffect part)
    {
        _busy = true;
        _ = Task.Factory.StartNew(SendPart, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void SendPart()
        {
            var next = PeerLoop.Now;
            var reading = links.Files.Send(part, output, Remote, onTaken: () =>
            {
                if (PeerLoop.Now < next)
                    return;
                next = PeerLoop.Now + SignOfLifeInterval;
                loop.Post(new Input(InputKind.LinkSending, this));
            });
            if (reading.Missing is not null)
                loop.Post(peer => peer.OnHistoryMissing(part));
            loop.Post(new Input(InputKind.LinkSent, this, reading.IsComplete ? 1 : 0));
            var hasEndedEarly = reading is { IsComplete: false, Missing: null };
            if (hasEndedEarly && part.Kind == PeerEffectKind.SendSnapshot && links.Files.IsDamaged(part, Remote))
                loop.Post(peer => peer.OnHistoryMissing(part));
        }
    }

    // Reading ends, and the owner of the connection then closes it.
    private void Finish()
    {
        _ended = true;
        if (_context is not null)
            _reader!.Stop();
        if (_kept)
            Resume();
    }

    /// <summary>Bytes, or a part of the history.</summary>
    private readonly record struct Outgoing(ArrayBufferWriter<byte>? Bytes, PeerEffect Part);
}
