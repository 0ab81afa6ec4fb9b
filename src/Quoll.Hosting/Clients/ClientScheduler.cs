using System.Runtime.CompilerServices;
using Quoll.Core;
using Quoll.Core.Clients;
using Quoll.Core.Requests;

namespace Quoll.Hosting.Clients;

/// <summary>
/// The flow control between clients and the peer, without sockets, threads or a clock. In each turn, the host calls
/// <see cref="Advance"/>, <see cref="Take"/> for each event, <see cref="Feed()"/> and <see cref="Dispatch"/>.
/// </summary>
internal sealed class ClientScheduler
{
    private readonly LargeRequests _large;
    private readonly QuorumPeer _peer;
    private readonly ClientLane _lane;
    private readonly Queue<ClientChannel> _refused = [];   // by the peer, in an earlier turn
    private readonly Queue<ClientChannel> _ready = [];
    private readonly PriorityQueue<ClientChannel, long> _paused = new();
    private readonly List<ClientChannel> _touched = [];
    private long _turn = 1;
    private long _resumesBelow;   // reads wait until fewer bytes of replies do
    private bool _peerHasMore;
    private Instant _now;

    public ClientScheduler(QuorumPeer peer, SchedulerOptions options)
    {
        (_peer, _lane, Options) = (peer, peer.Outbox.Clients, options);
        _lane.SharesBytes = true;
        Memory = new ReplyMemory(_lane.Budget);
        Received = new RequestMemory(options.MaxReceived);
        _large = new LargeRequests(peer, Received);
        Deadlines = new ClientDeadlines(peer, Memory, _large, options);
    }

    public SchedulerOptions Options { get; }

    public ReplyMemory Memory { get; }

    public RequestMemory Received { get; }

    public ClientDeadlines Deadlines { get; }

    /// <summary>The host must run another turn, even without an input. Any thread may ask.</summary>
    public bool HasMore => _peerHasMore || _ready.Count + _touched.Count > 0
        || Memory.Bytes < Volatile.Read(ref _resumesBelow);

    /// <summary>The host must run a turn at this time, when a pause for the rate limit ends.</summary>
    public Instant? NextTurn => _paused.TryPeek(out _, out var end) ? new Instant(end) : null;

    /// <inheritdoc cref="QuorumPeer.Advance"/>
    public void Advance(Instant now, long wallClock)
    {
        (_now, _peerHasMore, _lane.Budget.Held) = (now, false, Memory.Bytes);
        _peer.Outbox.Memory.Report(MemoryPart.Received, Received.Bytes + Received.RecordBytes);
        _peer.Advance(now, wallClock);
        while (NextTurn <= now)
            Wake(_paused.Dequeue());
    }

    /// <inheritdoc cref="QuorumPeer.ChangeOptions"/>
    public int ChangeOptions(PeerOptions next)
    {
        while (_paused.Count > 0)
            Wake(_paused.Dequeue());
        return _peer.ChangeOptions(next);
    }

    public void Take(ClientChannel channel, ChannelEvent what)
    {
        switch (what)
        {
            case ChannelEvent.Opened:
                channel.Client = channel.Connect(_peer);
                Deadlines.OnOpened(channel, _now);
                return;
            case ChannelEvent.Received:
                _peer.OnClientMoved(channel.Client!);
                channel.TakeArrived(_now);
                if (Received.HasManySmall && _peer.Outbox.Memory.IsCrowded)
                    CrowdOut(channel);
                if (channel.Awaits is Awaiting.Bytes or Awaiting.Reader)
                    Enqueue(channel);
                return;
            case ChannelEvent.Closed:
                Deadlines.OnClosed(channel);
                if (channel.Aborted is var (reason, bytes))
                    _peer.Outbox.OnClosing(channel.Client!, reason, bytes);
                _peer.OnClosed(channel.Client!);
                Discard(channel);
                channel.Arrived.Clear();
                channel.Enter(ChannelState.Ended);
                Wake(channel);
                return;
            case var _ when channel.IsClosed:
                channel.Enter(ChannelState.Closed);   // drops the replies, now that no thread sends them
                return;
            case ChannelEvent.Flushed:
                channel.Replies.OnFlushed();
                channel.StalledSince = null;
                if (channel.ReadsTowardsReply)
                    _peer.OnClientMoved(channel.Client!);
                break;
            case ChannelEvent.HalfClosed:
                channel.HasSentAll = true;
                break;
            case ChannelEvent.Overflowed:
                channel.Abort(CloseReason.NoMemoryForReplies);
                break;
            case ChannelEvent.Failed:
                channel.Abort(CloseReason.ClientLeft);
                break;
        }

        Touch(channel);
    }

    /// <summary>The reason for which a connection's requests were set aside may have ended.</summary>
    public void Wake(ClientChannel channel)
    {
        if (channel is { Awaits: Awaiting.Reader or Awaiting.EndOfPause }
            or { Awaits: Awaiting.Room, State: not ChannelState.Open })
            Enqueue(channel);
    }

    /// <summary>
    /// Passes received frames to the peer, as far as it admits them. The connection that has waited longest goes first.
    /// Otherwise others could take all free space again and again.
    /// </summary>
    public void Feed()
    {
        _peerHasMore |= _lane.IsFull;
        _peer.BeforeFrames();
        var ready = _ready.Count;
        for (var refused = _refused.Count; refused > 0; refused--)
            Feed(_refused.Dequeue());
        for (; ready > 0; ready--)
            Feed(_ready.Dequeue());
        while (_large.CallNext(_now) is { } called)
            Enqueue(called);
    }

    /// <summary>Moves the replies to a batch, and clears the outbox. The host has taken its other lanes.</summary>
    public void Dispatch(ReplyBatch replies)
    {
        _peerHasMore |= _peer.HasMore || _lane.IsFull;
        _resumesBelow = _peer.AwaitsBudget ? _lane.BudgetUsed : 0;
        Deadlines.KeepHardLimit();   // values that replies hold may have left the tree
        var bytes = replies.Take(_lane);
        foreach (var effect in _lane.Effects)
        {
            var channel = (ClientChannel)effect.Client.Host!;
            if (effect.Kind == ClientEffectKind.Send)
                channel.Send(effect, bytes);
            else
                Close(channel);
            Touch(channel);
        }

        _peer.Outbox.Clear();
        foreach (var channel in _touched)
        {
            channel.CheckResumption();
            CloseIfAllAnswered(channel);
            channel.Complete(replies);
            Deadlines.OnChanged(channel, _now);
            NotifyCapacity(channel);
        }

        _touched.Clear();
        _turn++;
        Deadlines.KeepHardLimit();
    }

    /// <summary>
    /// Between two turns, beside other threads: answers a connection's requests. False if some of them need a turn.
    /// </summary>
    public bool TryRead(ClientChannel channel, SharedReads reads, ReplyBatch replies, Instant now)
    {
        var requests = channel.Arrived;
        if (channel is not { State: ChannelState.Open, IsFull: false, Requests.Bytes.IsEmpty: true } || Memory.IsTight)
            return false;

        // The last turn may have left replies for the next one, and these must not be overtaken.
        if (_lane.Effects.Count > 0)
            return false;
        while (requests.HasFrame && reads.Lane.Size <= Options.MaxWaitingWhenRead
            && _peer.TryRead(reads, channel.Client!, requests.Frame, now))
        {
            channel.OnRequest(requests.Frame);
            requests.RemoveFrame();
        }

        var bytes = replies.Take(reads.Lane);
        foreach (var effect in reads.Lane.Effects)
            channel.Send(effect, bytes);
        channel.Complete(replies);
        reads.Lane.Clear();
        return requests.Bytes.IsEmpty;
    }

    private void Feed(ClientChannel channel)
    {
        // Replies of this step count as waiting, too, but reach the connection only at the end of the step.
        var share = Memory.IsTight ? Memory.Window : Options.MaxWaitingWhenRead;
        var (requests, max) = (channel.Requests, _lane.Size + share);
        for (var frames = 0; HasRequest(channel); frames++)
        {
            if (frames == ClientChannel.FramesAtOnce || (frames > 0 && _lane.IsFull) || _lane.Size > max)
            {
                Enqueue(channel);
                return;
            }

            var frame = requests.Frame;
            if (!TryAdmit(channel, frame.Length))
                return;
            channel.CheckResumption();
            channel.OnRequest(frame);
            if (!channel.IsClosed)
                _peer.OnFrame(channel.Client!, frame);
            requests.RemoveFrame();
            _large.Release(channel, _now);
        }

        if (channel.HasSentAll)
            Touch(channel);
        if (channel.State != ChannelState.Open)
            Discard(channel);
        requests.Trim();
        channel.Awaits = _large.TryContinue(channel, _now) ? Awaiting.Bytes : Awaiting.Room;
        if (channel.Awaits == Awaiting.Bytes)
            channel.Receive();
    }

    private void CloseIfAllAnswered(ClientChannel channel)
    {
        if (channel is not { HasSentAll: true, State: ChannelState.Open, Requests.HasFrame: false }
            or { HasUnanswered: true })
            return;
        channel.Enter(ChannelState.Closing);
        Wake(channel);
    }

    // If 15,000 idle sessions in 128 MB all sent 2 KB at once, their buffers would take 30 MB that nothing reserves.
    private static void CrowdOut(ClientChannel channel)
    {
        if (channel is { IsClosed: false, Requests: { IsReserved: false, Size: > RequestMemory.Tiny } })
            channel.Abort(CloseReason.NoMemoryForRequest);
    }

    private void Discard(ClientChannel channel)
    {
        channel.Requests.Clear();
        _large.Release(channel, _now);
    }

    // The kernel shows a very slow reader's progress only every minute or so, but its pings show that it lives.
    private void ReadAhead(ClientChannel channel)
    {
        if (channel.Requests.Bytes.Length < Math.Max(Received.Spare / 4, RequestMemory.Small))
            channel.Receive();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool HasRequest(ClientChannel channel)
    {
        if (channel.State == ChannelState.Open && channel.Requests.Announced > Options.MaxFrame)
            channel.Abort(CloseReason.RequestTooLong, channel.Requests.Announced);
        return channel.State == ChannelState.Open && channel.Requests.HasFrame;
    }

    // Turns do not visit the connections that wait for their own clients, or for the rate limit.
    private bool TryAdmit(ClientChannel channel, int length)
    {
        var client = channel.Client!;
        if (channel.IsFull)
        {
            (channel.Awaits, client.IsFull) = (Awaiting.Reader, true);
            ReadAhead(channel);
            return false;
        }

        client.NextLength = length;
        var reason = _peer.Admit(client);
        if (reason == WaitReason.RateLimit)
        {
            channel.Awaits = Awaiting.EndOfPause;
            _paused.Enqueue(channel, client.Pace!.PausedUntil.Milliseconds);
            channel.OnPaused();
        }
        else if (reason != WaitReason.None)
        {
            _refused.Enqueue(channel);
        }
        else
        {
            client.NextLength = 0;
        }

        return reason == WaitReason.None;
    }

    private void Enqueue(ClientChannel channel)
    {
        channel.Awaits = Awaiting.Turn;
        _ready.Enqueue(channel);
    }

    private void NotifyCapacity(ClientChannel channel)
    {
        var client = channel.Client!;
        (var wasFull, client.IsFull) = (client.IsFull, channel.IsFull);
        if (!wasFull || client.IsFull)
            return;
        _peer.OnClientCapacity(client);
        _peerHasMore = true;
        Wake(channel);
    }

    private void Close(ClientChannel channel)
    {
        var lingers = _peer.IsStopping || channel.Client!.IsDismissed;
        channel.Enter(lingers ? ChannelState.Lingering : ChannelState.Closing);
        channel.StalledSince = null;
        Wake(channel);
    }

    private void Touch(ClientChannel channel)
    {
        if (channel.TouchedIn != _turn)
            _touched.Add(channel);
        channel.TouchedIn = _turn;
    }
}
