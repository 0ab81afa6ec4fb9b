using System.Collections.Concurrent;
using System.Diagnostics;
using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Hosting;
using Quoll.Hosting.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Loop;

/// <summary>
/// Runs the peer, on one thread at a time. A thread that posts an input runs the peer itself, unless another thread does, until the inbox
/// is empty or its turn is over. So an idle server answers on the thread on which the request arrived, and a busy server takes inputs in
/// batches. The inbox is bounded: a connection posts one "received" at a time, and reads again only after the peer has taken it.
/// </summary>
#pragma warning disable CA1001 // The timer fires once, and holds nothing afterwards.
internal sealed class PeerLoop : IThreadPoolWorkItem
#pragma warning restore CA1001
{
    private const int BatchSize = 64;

    /// <summary>The longest time (ms) that a posting thread may run the peer: it may be the thread that reads all sockets.</summary>
    private const int MaxTurnMs = 2;

    /// <summary>After a sync of so many transactions, the log's thread leaves the replies to another.</summary>
    private const int LargeGroup = 8;

    private readonly ConcurrentQueue<Input> _inbox = new();
    private readonly List<Input> _batch = [];
    private readonly Timer _timer;
    private readonly QuorumPeer _peer;
    private readonly LogThread _log;
    private readonly SnapshotThread _snapshots;
    private readonly Action<Notice> _onNotice;
    private readonly Action<Exception> _onFailure;
    private readonly ReadGate _gate = new();
    private readonly SharedReads[] _reads;
    private long _busy;   // time on the turn
    private (long At, long Busy) _lastLook;
    private Instant? _timerFiresAt;
    private long _lastSynced;
    private volatile bool _failed;

    public PeerLoop(
        QuorumPeer peer, SchedulerOptions options, LogThread log, SnapshotThread snapshots, Action<Notice> onNotice,
        Action<Exception> onFailure)
    {
        _peer = peer;
        _log = log;
        _snapshots = snapshots;
        _onNotice = onNotice;
        _onFailure = onFailure;
        Clients = new ClientScheduler(peer, options);
        _timer = new Timer(_ => Post(_ => _timerFiresAt = null));
        _reads = [.. Enumerable.Range(0, _gate.Places).Select(_ => peer.AddReads())];
    }

    public ClientScheduler Clients { get; }

    public MemoryAccount Memory => _peer.Outbox.Memory;

    /// <summary>Runs at the start of each step.</summary>
    public Action? OnStep { get; init; }

    public RequestSamples Samples { get; } = new();

    /// <summary>The links to other servers; null for a standalone server.</summary>
    public IPeerLinks? Links { get; set; }

    /// <summary>Wakes a thread that calls <see cref="Run"/>; null if there is none.</summary>
    public Action? Helper { get; set; }

    /// <summary>Takes failed logins, and all records for the audit log if there is one.</summary>
    public Action<List<AuditRecord>>? OnAudited { get; init; }

    /// <summary>Null if clients cannot log in by Kerberos.</summary>
    public KerberosAcceptor? Tickets { get; init; }

    /// <summary>
    /// How much of a core was used in the last seconds by what only one thread at a time can do: changes, sessions and watches.
    /// </summary>
    public int SerialPercent { get; private set; }

    public static Instant Now => new(Uptime.Nanoseconds() / 1_000_000);

    public static long WallClock => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Queues an input, and runs the peer on this thread unless another thread does.</summary>
    public void Post(in Input input)
    {
        _inbox.Enqueue(input);
        Run();
    }

    /// <summary>
    /// Answers the requests that a connection has received, if all are reads that need not wait, while other threads do the same for other
    /// connections. False if the peer has to run for them.
    /// </summary>
    public bool TryRead(ClientConnection connection)
    {
        var place = _gate.TryEnter();
        if (place < 0)
            return false;
        var (reads, replies, isDone) = (_reads[place], ReplyBatch.Begin(), false);
        try
        {
            isDone = !_failed && Clients.TryRead(connection, reads, replies, Now);
        }
#pragma warning disable CA1031 // As for the peer's own steps.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(e);
        }
        finally
        {
            _gate.Leave(place);
        }

        if (!_failed)
            replies.Send();
        Run();
        return isDone;
    }

    /// <summary>Queues an input for a thread that is in <see cref="Run"/>, or calls it soon.</summary>
    public void Enqueue(in Input input) => _inbox.Enqueue(input);

    /// <summary>Lets the peer learn the time, without the thread pool and without running it on this thread.</summary>
    public void Nudge()
    {
        Enqueue(new Input(InputKind.Ask, new Question(() => { }, () => { })));
        Helper?.Invoke();
    }

    /// <summary>The peer takes no more inputs, and so sends nothing more.</summary>
    public void Silence() => _failed = true;

    /// <summary>Silences the peer, and ends the server.</summary>
    public void Fail(Exception e)
    {
        Silence();
        _onFailure(e);
    }

    /// <summary>Runs a query on the peer between two of its steps.</summary>
    public Task<T> AskAsync<T>(Func<QuorumPeer, T> question)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(new Input(InputKind.Ask, new Question(() => Answer(question, answer), () => answer.SetCanceled())));
        return answer.Task;
    }

    /// <summary>Runs an action on the peer between two of its steps.</summary>
    public void Post(Action<QuorumPeer> what) => Post(new Input(InputKind.Ask, new Question(() => what(_peer), () => { })));

    /// <summary>Reports a completed disk effect to the peer.</summary>
    public void Report(DiskCompletion completion)
    {
        // Each group of changes ends in a sync, so this path avoids allocations.
        if (completion.Kind == DiskCompletionKind.Synced)
            ReportSynced(completion.Zxid.Value);
        else
            Post(completion.ReportTo);
    }

    // Waking another thread takes longer than a few replies. Many replies would keep the log from its next sync.
    private void ReportSynced(long zxid)
    {
        Enqueue(new Input(InputKind.Synced, null, zxid));
        var isLarge = zxid - _lastSynced >= LargeGroup;
        _lastSynced = zxid;
        if (isLarge && Helper is { } wake)
            wake();
        else
            Run();
    }

    /// <summary>Runs an action on the peer; completes when the action has run.</summary>
    public Task PostAsync(Action<QuorumPeer> what)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(new Input(InputKind.Ask, new Question(
            () =>
            {
                what(_peer);
                done.SetResult();
            },
            () => done.SetCanceled())));
        return done.Task;
    }

    /// <inheritdoc cref="QuorumPeer.ChangeOptions"/>
    public async Task<int> ChangeOptionsAsync(PeerOptions next)
    {
        var closed = 0;
        await PostAsync(_ => closed = Clients.ChangeOptions(next));
        return closed;
    }

    // A query changes nothing, so its failure concerns only the caller.
    private void Answer<T>(Func<QuorumPeer, T> question, TaskCompletionSource<T> answer)
    {
        try
        {
            answer.SetResult(question(_peer));
        }
#pragma warning disable CA1031 // The caller receives the exception.
        catch (Exception e)
#pragma warning restore CA1031
        {
            answer.SetException(e);
        }
    }

    void IThreadPoolWorkItem.Execute() => Run();

    private bool HasWork => !_inbox.IsEmpty || (Clients.HasMore && !_failed);

    /// <summary>Runs the peer on this thread until no input is left, unless another thread does.</summary>
    public void Run()
    {
        var begin = Now;
        while (HasWork && _gate.TryTake())
        {
            var taken = Stopwatch.GetTimestamp();
            var replies = ReplyBatch.Begin();
            try
            {
                RunBatch(replies);
            }
#pragma warning disable CA1031 // After any exception the peer's state may be inconsistent: it must not send anything more.
            catch (Exception e)
#pragma warning restore CA1031
            {
                Fail(e);
            }
            finally
            {
                _busy += Stopwatch.GetTimestamp() - taken;
                _gate.Release();
            }

            // Another thread may run the peer meanwhile: sending takes longer than all the rest of a read.
            if (!_failed)
                replies.Send();

            // This thread's time is over; the thread pool continues.
            if (Now - begin > MaxTurnMs && HasWork)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }
        }
    }

    private void RunBatch(ReplyBatch replies)
    {
        if (_failed)
        {
            foreach (var dropped in _batch)
                (dropped.Subject as Question)?.Withdraw();
            _batch.Clear();
            while (_inbox.TryDequeue(out var dropped))
                (dropped.Subject as Question)?.Withdraw();
            return;
        }

        // While the peer has work left, its steps are long. A ping must not wait for many of them behind other inputs.
        var count = _peer.HasMore ? _inbox.Count : BatchSize;
        while (_batch.Count < count && _inbox.TryDequeue(out var next))
            _batch.Add(next);

        // The clock is read after the inputs have arrived, so that a pause in between cannot extend the lease.
        OnStep?.Invoke();
        Clients.Advance(Now, WallClock);
        for (var i = 0; i < _batch.Count; i++)
        {
            (var input, _batch[i]) = (_batch[i], default);
            Take(input);
        }

        _batch.Clear();
        Links?.Retry(_peer);
        Clients.Feed();
        Dispatch(replies);
        if (Clients.NextTurn is not { } due || due >= _timerFiresAt)
            return;
        _timerFiresAt = due;
        _timer.Change(Math.Max(due - Now, 0), Timeout.Infinite);
    }

    private void Take(in Input input)
    {
        switch (input.Kind)
        {
            case InputKind.Client:
                Clients.Take((ClientChannel)input.Subject!, (ChannelEvent)input.Value);
                break;
            case InputKind.Synced:
                _peer.OnSynced(new Zxid(input.Value));
                break;
            case InputKind.Ask:
                ((Question)input.Subject!).Ask();
                break;
            case InputKind.Tick:
                MeasureLoad();
                Clients.Deadlines.CloseOverdue(Now);
                Links?.OnTick();
                break;
            case InputKind.LinkReceived or InputKind.LinkSending or InputKind.LinkSent or InputKind.LinkEnded:
                Links!.Take(input, _peer);
                break;
        }
    }

    private void MeasureLoad()
    {
        var (now, (at, busy)) = (Stopwatch.GetTimestamp(), _lastLook);
        if (now - at < 5 * Stopwatch.Frequency)
            return;
        SerialPercent = at == 0 ? 0 : (int)(100 * (_busy - busy) / (now - at));
        _lastLook = (now, _busy);
    }

    private void Dispatch(ReplyBatch replies)
    {
        var outbox = _peer.Outbox;

        // A proposal's way to a follower's disk is longer than that to our own, so it leaves first.
        Links?.Take(outbox.Peers);
        if (outbox.Disk.Effects.Count > 0)
        {
            _log.Take(outbox.Disk.Effects);
            _snapshots.Take(outbox.Disk.Effects);
        }

        foreach (var notice in outbox.Notices)
            _onNotice(notice);
        if (outbox.Audited.Count > 0)
            OnAudited?.Invoke(outbox.Audited);
        if (outbox.Tickets.Count > 0)
            Tickets!.Take(outbox.Tickets, this);
        Clients.Dispatch(replies);
    }

    private sealed record Question(Action Ask, Action Withdraw);
}
