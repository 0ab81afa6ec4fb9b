namespace Quoll.Client.Requests;

/// <summary>
/// Limits the replies that all <see cref="ParallelReads"/> of a client have requested and not yet received. Every other
/// reply waits behind those bytes, and on a narrow link the lease would expire first.
/// </summary>
/// <remarks>
/// A read has its share until it ends, whether or not anybody takes the result. So a slow, nested or abandoned loop
/// over results holds up no other. A read must not itself wait for a share.
/// </remarks>
internal sealed class ReadWindow
{
    /// <summary>A quarter of <see cref="Session.AnswerBudget.Max"/>, so these replies never stop the reader.</summary>
    public const int MaxBytes = 4 << 20;

    public const int MaxReads = 8192;

    /// <summary>The number of reads of unknown size that fill the window.</summary>
    public const int MaxUnsized = 4;

    /// <summary>About the largest znode that a server accepts by default.</summary>
    private const int BytesOfUnsized = 1_000_000;

    /// <summary>The header and the stat of a reply.</summary>
    private const int BytesOfReply = 128;

    private const int MinLimit = 32 << 10;
    private const int FirstLimit = 256 << 10;
    private const int MaxGrowth = 16;

    /// <summary>The window holds what the link delivers in this part of the client's shorter timeout.</summary>
    private const double PartOfTimeout = 0.2;

    private readonly Lock _gate = new();
    private readonly LinkedList<Share> _waiting = new();
    private long _limit = FirstLimit;
    private long _sizedBytes;
    private int _unsized;
    private int _reads;

    private long BytesUnderWay => _sizedBytes + ((long)_unsized * BytesOfUnsized);

    /// <summary>True if so many reads of unknown size could be sent now.</summary>
    public bool HasRoomForUnsized(int count)
    {
        lock (_gate)
            return _waiting.Count == 0 && BytesUnderWay + ((long)count * BytesOfUnsized) <= MaxBytes;
    }

    /// <summary>Takes the share if there is room, and no other read waits for room.</summary>
    public bool TryTake(Share share)
    {
        lock (_gate)
            return _waiting.Count == 0 && TryAdmit(share);
    }

    /// <summary>Waits for room, in the order of the calls. The wait ends in an outage as a request would.</summary>
    public async ValueTask TakeAsync(Share share, IRequester requester)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0 && TryAdmit(share))
                return;
            _waiting.AddLast(share);
        }

        try
        {
            // Reads that are retried forever keep their shares through an outage, so the session's end wakes this wait.
            while (NextWakeUp(share) is { } wakeUp)
            {
                var session = await requester.GetSessionAsync().ConfigureAwait(false);
                using var onEnd = session.Ended.UnsafeRegister(Wake, wakeUp);
                using var onCancel = requester.Cancellation.UnsafeRegister(Wake, wakeUp);
                await wakeUp.Task.ConfigureAwait(false);
                requester.Cancellation.ThrowIfCancellationRequested();
            }
        }
        catch
        {
            Leave(share);
            throw;
        }

        static void Wake(object? wakeUp) => ((TaskCompletionSource<bool>)wakeUp!).TrySetResult(true);
    }

    /// <summary>Runs a read whose share is taken, and gives the share back.</summary>
    public async Task<TResult> RunAsync<TItem, TResult>(Share share, Func<TItem, Task<TResult>> read, TItem item)
    {
        var options = share.Client.Options;
        var sentAt = options.TimeProvider.GetTimestamp();
        try
        {
            var result = await read(item).ConfigureAwait(false);

            // A backlog of the pool says nothing about the link.
            if (share.IsSized)
                Adapt(share.BytesAhead, options.TimeProvider.GetElapsedTime(sentAt) - share.Client.PoolDelay, options);
            return result;
        }
        finally
        {
            Leave(share);
        }
    }

    // The link has delivered these bytes in this time. A quick reply shows only the least that the link can do.
    private void Adapt(long bytes, TimeSpan took, ZooKeeperClientOptions options)
    {
        var timeout = options.RequestTimeout < options.SessionTimeout ? options.RequestTimeout : options.SessionTimeout;
        var factor = took > TimeSpan.Zero ? Math.Min(timeout * PartOfTimeout / took, MaxGrowth) : MaxGrowth;
        var inTime = Math.Clamp((long)(bytes * factor), MinLimit, MaxBytes);
        lock (_gate)
            _limit = factor < 1 ? inTime : Math.Max(_limit, inTime);
    }

    // One read always fits, however large. Most of the client's pending requests stay free for the program.
    private bool TryAdmit(Share share)
    {
        var maxReads = Math.Clamp(share.Client.Options.MaxPendingRequests / 4, 1, MaxReads);
        var isOverLimit = share.IsSized && _sizedBytes > 0 && _sizedBytes + share.Bytes > _limit;
        if (isOverLimit || _reads >= maxReads || BytesUnderWay + share.Bytes > MaxBytes)
            return false;
        Count(share, 1);
        (share.IsTaken, share.BytesAhead) = (true, _sizedBytes);
        return true;
    }

    private void Count(Share share, int sign)
    {
        _reads += sign;
        if (share.IsSized)
            _sizedBytes += sign * share.Bytes;
        else
            _unsized += sign;
    }

    private TaskCompletionSource<bool>? NextWakeUp(Share share)
    {
        lock (_gate)
            return share.IsTaken ? null : share.WakeUp = share.Client.NewPromise<bool>();
    }

    private void Leave(Share share)
    {
        List<TaskCompletionSource<bool>?>? admitted = null;
        lock (_gate)
        {
            if (share.IsTaken)
                Count(share, -1);
            else
                _waiting.Remove(share);
            while (_waiting.First?.Value is { } next && TryAdmit(next))
            {
                _waiting.RemoveFirst();
                (admitted ??= []).Add(next.WakeUp);
            }
        }

        admitted?.ForEach(static wakeUp => wakeUp?.TrySetResult(true));
    }

    /// <summary>One read's part of the window. It changes only under the window's lock.</summary>
    /// <param name="client">The client that reads.</param>
    /// <param name="bytes">The expected size of the data and names in the reply; null if it is unknown.</param>
    internal sealed class Share(ZooKeeperClient client, long? bytes)
    {
        public ZooKeeperClient Client => client;

        public bool IsSized { get; } = bytes is not null;

        public long Bytes { get; } = Math.Min((bytes + BytesOfReply) ?? BytesOfUnsized, MaxBytes);

        public bool IsTaken { get; set; }

        /// <summary>The bytes of known size that were under way when the share was taken, including its own.</summary>
        public long BytesAhead { get; set; }

        public TaskCompletionSource<bool>? WakeUp { get; set; }
    }
}
