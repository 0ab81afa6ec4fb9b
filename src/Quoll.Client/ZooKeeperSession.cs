using Quoll.Client.Session;

namespace Quoll.Client;

/// <summary>A session of a client. Its ephemeral znodes exist until it ends. The client then gets another session, but everything bound to
/// this one ends with it.</summary>
#pragma warning disable CA1001 // Token sources without a timer need no disposal; tokens are read after the end, too.
public sealed class ZooKeeperSession
#pragma warning restore CA1001
{
    /// <summary>The longest time that slow callbacks of the lease may delay <see cref="Ended"/>.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly Lock _gate = new();
    private readonly HashSet<SessionHold> _holds = [];
    private readonly CancellationTokenSource _ended = new();
    private CancellationTokenSource _lease = new();
    private volatile TokenBatch? _lapse;
    private volatile Grant _grant;
    private volatile bool _hasLapsed;
    private volatile bool _isOver;
    private long _acknowledged;
    private long _knownZxid;

    internal ZooKeeperSession(long id, byte[] password, TimeSpan timeout, TimeSpan margin, TimeProvider time, long start)
    {
        (Id, Password, _grant) = (id, password, new Grant(timeout, margin));
        (_time, _start) = (time, start);
        Ended = _ended.Token;
    }

    /// <summary>The session's id, unique in the ensemble and the owner of its ephemeral znodes (<c>Stat.EphemeralOwner</c>).</summary>
    public long Id { get; }

    /// <summary>The password that, with <see cref="Id"/>, lets another client take over this session.</summary>
    public ReadOnlyMemory<byte> Password { get; }

    /// <summary>The session timeout that the last server granted: the session expires when its client sends nothing for this
    /// long.</summary>
    public TimeSpan Timeout => _grant.Timeout;

    /// <summary>The lease expires this long before <see cref="Timeout"/>: see <see cref="ZooKeeperClientOptions.LeaseMargin"/>.</summary>
    internal TimeSpan Margin => _grant.Margin;

    /// <summary>Fires when the session has ended, or its client was disposed of. A session never resumes after this.</summary>
    public CancellationToken Ended { get; }

    /// <summary>
    /// Fires when the session may have ended without the client's knowledge: no request sent within the last <see cref="Timeout"/> less
    /// <see cref="ZooKeeperClientOptions.LeaseMargin"/> was acknowledged.
    /// It fires before the next answer of a server reaches its caller, even if the process slept. If
    /// the session turns out to exist, this property returns a new token. It also fires before the client asks a server to close the
    /// session. For locks and the like, use <see cref="Hold"/>.
    /// </summary>
    public CancellationToken Lease
    {
        get
        {
            CountOn();
            lock (_gate)
                return _lease.Token;
        }
    }

    /// <summary>The session certainly exists for this time, counted from the sending time of the last acknowledged request; zero or less if
    /// it may have ended.</summary>
    public TimeSpan LeaseRemaining => _isOver ? TimeSpan.Zero : LeaseEnd - Now;

    /// <summary>Returns a separate token for something that the program holds in this session.</summary>
    public SessionHold Hold()
    {
        CountOn();
        var hold = new SessionHold(this);
        lock (_gate)
        {
            if (!_hasLapsed && !_isOver)
            {
                _holds.Add(hold);
                return hold;
            }
        }

        _ = hold.FireAsync();
        return hold;
    }

    /// <summary>Fires this session's tokens.</summary>
    internal Callbacks Callbacks { get; init; } = Callbacks.Default;

    /// <summary>True if a caller uses the lease or a hold.</summary>
    internal bool IsCountedOn { get; private set; }

    /// <summary>The time at which the lease expires, counted from the client's creation.</summary>
    internal TimeSpan LeaseEnd => Acknowledged + _grant.Timeout - _grant.Margin;

    internal TimeSpan Acknowledged => new(Volatile.Read(ref _acknowledged));

    internal bool IsOver => _isOver;

    /// <summary>The highest zxid in the replies and events so far. A write sent later gets a higher one.</summary>
    internal long KnownZxid => Volatile.Read(ref _knownZxid);

    internal void OnZxid(long zxid) => Volatile.Write(ref _knownZxid, Math.Max(_knownZxid, zxid));

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>A server granted another timeout.</summary>
    internal void OnGranted(TimeSpan timeout, TimeSpan margin) => _grant = new Grant(timeout, margin);

    /// <summary>A server acknowledged what was sent at <paramref name="sentAt"/>. Under the client's lock.</summary>
    internal void OnAcknowledged(TimeSpan sentAt)
    {
        if (sentAt.Ticks > _acknowledged)
            Volatile.Write(ref _acknowledged, sentAt.Ticks);
        if (!_hasLapsed || LeaseRemaining <= TimeSpan.Zero)
            return;
        lock (_gate)
        {
            if (!_isOver)
                (_lease, _hasLapsed) = (new CancellationTokenSource(), false);
        }
    }

    /// <summary>
    /// Fires the lease's token and all holds if the lease has run out. A thread that finds the lease lapsed may give a
    /// result to its caller next, so the tokens are cancelled when this call returns. Their callbacks may follow.
    /// </summary>
    internal void CheckLease()
    {
        BeginLapse();
        _lapse?.Wait();
    }

    /// <summary>Like <see cref="CheckLease"/>, but does not wait for the tokens.</summary>
    internal void BeginLapse()
    {
        if (_hasLapsed || LeaseRemaining > TimeSpan.Zero)
            return;
        TokenBatch lapse;
        lock (_gate)
        {
            // An answer may have renewed the lease meanwhile, or another thread has begun.
            if (_hasLapsed || LeaseRemaining > TimeSpan.Zero)
                return;
            SessionHold[] holds = [.. _holds];
            _holds.Clear();
            _lapse = lapse = new TokenBatch(Callbacks, [_lease, .. holds.Select(hold => hold.Source)], Margin);
            foreach (var hold in holds)
                hold.Lapse = lapse;
            _hasLapsed = true;
        }

        // Outside the lock: with a test's clock, callbacks run here, and may wait for a thread that ends a hold.
        lapse.Begin();
    }

    /// <summary>Marks the session as ended; <see cref="NotifyEndedAsync"/> fires the tokens.</summary>
    internal void End() => _isOver = true;

    /// <summary>Marks the session as ended and fires the lease's token and all holds, before a server is asked to close it.</summary>
    internal void GiveUp()
    {
        lock (_gate)
            End();
        CheckLease();
    }

    /// <summary>Fires <see cref="Ended"/>, after the lease's token and all holds. It does not block.</summary>
    internal async Task NotifyEndedAsync()
    {
        BeginLapse();
        var callbacks = _lapse?.Finished ?? Task.CompletedTask;
        if (Callbacks.Place == CallbackPlace.OwnThreads)
        {
            // An await could continue on the pool.
            _ = callbacks.WaitAsync(WaitTimeout, ClockThread.Instance).ContinueWith(
                FireEnded, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            return;
        }

        if (!callbacks.IsCompleted)
            await callbacks.WaitAsync(WaitTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Callbacks.FireAsync(_ended).ConfigureAwait(false);
    }

    private void FireEnded(Task waited)
    {
        if (waited.Exception is not null)
            _lapse!.FireRestAtOnce();
        new TokenBatch(Callbacks, [_ended], Margin).Begin();
    }

    private void CountOn()
    {
        if (!IsCountedOn && Callbacks.Place == CallbackPlace.OwnThreads)
            TokenBatch.Prepare();
        IsCountedOn = true;
    }

    internal void Forget(SessionHold hold)
    {
        lock (_gate)
            _holds.Remove(hold);
    }

    /// <inheritdoc/>
    public override string ToString() => $"0x{Id:x}";

    private sealed record Grant(TimeSpan Timeout, TimeSpan Margin);
}
