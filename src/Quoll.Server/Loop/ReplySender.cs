using System.Buffers;
using System.IO.Pipelines;

namespace Quoll.Server.Loop;

/// <summary>
/// Sends the replies to one client, in order and one thread at a time. On the peer's turn, replies are given to the thread that runs it. If
/// another thread still sends earlier ones, or the client reads slowly, they wait here, and a later turn gives them to its thread.
/// </summary>
/// <param name="output">The connection. Only the thread that sends uses it.</param>
/// <param name="onProgress">Called after the turn, when a later turn has to look at this connection again.</param>
internal sealed class ReplySender(PipeWriter output, Action<SendProgress> onProgress)
{
    /// <summary>Bytes in a flush. Each completed flush shows that a slow client is alive.</summary>
    private const int MaxAtOnce = 64 * 1024;

    private ArrayBufferWriter<byte> _waiting = new();
    private int _taken;   // bytes of _waiting that were given to a thread
    private ReplyBatch? _batch;   // the batch of this turn, if its thread sends this client's replies
    private int _batched;
    private int _state;
    private bool _failed;

    /// <summary>Bytes that wait here.</summary>
    public int Waiting => _waiting.WrittenCount - _taken;

    /// <summary>True if nothing is left to send.</summary>
    public bool IsIdle => Volatile.Read(ref _state) == State.Idle && Waiting == 0;

    /// <summary>On the turn: adds replies behind the earlier ones.</summary>
    public void Add(ReplyBatch batch, ReadOnlyMemory<byte> bytes)
    {
        if (_batch is null && bytes.Length <= MaxAtOnce && IsIdle)
            Begin(batch);
        if (_batch is null || Waiting > 0 || _batched + bytes.Length > MaxAtOnce)
        {
            _waiting.Write(bytes.Span);
            return;
        }

        batch.Add(this, bytes);
        _batched += bytes.Length;
    }

    /// <summary>
    /// On the turn, after its last reply: gives waiting replies to this thread, if no other sends. If some are left, or the caller waits
    /// for the end, <c>onProgress</c> follows.
    /// </summary>
    public void Complete(ReplyBatch batch, bool isAwaited)
    {
        if (_batch is null)
        {
            if ((Waiting == 0 && !isAwaited) || Await() || Waiting == 0 || Volatile.Read(ref _state) != State.Idle)
                return;
            Begin(batch);
            TakeWaiting(batch);
        }

        if (Waiting > 0 || isAwaited)
            Volatile.Write(ref _state, State.Awaited);
        batch.Complete(this);
        _batch = null;
    }

    /// <summary>On the turn: drops the replies that wait here.</summary>
    public void Drop() => (_waiting, _taken) = (new ArrayBufferWriter<byte>(), 0);

    /// <summary>On the turn: asks for <c>onProgress</c> once the thread that writes has ended. False if none writes.</summary>
    public bool Await() =>
        Interlocked.CompareExchange(ref _state, State.Awaited, State.Writing) is State.Writing or State.Awaited;

    /// <summary>On the turn: the client has taken all bytes that it was sent.</summary>
    public void OnFlushed() => Volatile.Write(ref _state, State.Idle);

    /// <summary>After the turn, on the thread that sends.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (_failed)
            return;
        try
        {
            output.Write(bytes);
        }
#pragma warning disable CA1031 // If the socket has failed, any exception may follow. It must end the connection, and not the server.
        catch (Exception)
#pragma warning restore CA1031
        {
            _failed = true;
        }
    }

    /// <summary>After the turn, on the thread that sends: sends what was written.</summary>
    public void Flush()
    {
        var flush = default(ValueTask<FlushResult>);
        try
        {
            if (!_failed)
                flush = output.FlushAsync();
            _failed |= flush.IsFaulted || flush.IsCanceled;
        }
#pragma warning disable CA1031 // See above.
        catch (Exception)
#pragma warning restore CA1031
        {
            _failed = true;
        }

        var isSlow = !_failed && !flush.IsCompleted;
        if (Interlocked.Exchange(ref _state, isSlow ? State.Flushing : State.Idle) == State.Awaited || _failed)
            onProgress(_failed ? SendProgress.Failed : SendProgress.Written);
        if (isSlow)
            _ = AwaitFlushAsync(flush);
    }

    private void Begin(ReplyBatch batch)
    {
        (_batch, _batched) = (batch, 0);
        Volatile.Write(ref _state, State.Writing);
    }

    private void TakeWaiting(ReplyBatch batch)
    {
        var some = _waiting.WrittenMemory.Slice(_taken, Math.Min(Waiting, MaxAtOnce));
        batch.Add(this, some);
        _taken += some.Length;
        if (_taken < Waiting)
            return;

        // The thread still reads the old buffer.
        var rest = _waiting.WrittenSpan[_taken..];
        var next = rest.IsEmpty ? new ArrayBufferWriter<byte>() : new ArrayBufferWriter<byte>(rest.Length);
        next.Write(rest);
        (_waiting, _taken) = (next, 0);
    }

    private async Task AwaitFlushAsync(ValueTask<FlushResult> flush)
    {
        try
        {
            await flush;
        }
#pragma warning disable CA1031 // The next flush fails likewise, and ends the connection.
        catch (Exception)
#pragma warning restore CA1031
        {
        }

        onProgress(SendProgress.Flushed);
    }

    private static class State
    {
        /// <summary>Nobody sends.</summary>
        public const int Idle = 0;

        /// <summary>A thread writes to the connection.</summary>
        public const int Writing = 1;

        /// <summary>The same, and a turn waits for its end.</summary>
        public const int Awaited = 2;

        /// <summary>No thread writes. The client has not taken all bytes yet.</summary>
        public const int Flushing = 3;
    }
}

/// <summary>The progress of a client's replies after the turn.</summary>
internal enum SendProgress
{
    /// <summary>The thread that wrote them has ended.</summary>
    Written,

    /// <summary>The client has taken them.</summary>
    Flushed,

    /// <summary>The connection is broken.</summary>
    Failed,
}
