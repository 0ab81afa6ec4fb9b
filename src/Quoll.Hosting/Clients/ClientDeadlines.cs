using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Closes the connections of clients that take too long to log in, to send or to read.</summary>
internal sealed class ClientDeadlines(QuorumPeer peer, ReplyMemory memory, LargeRequests large, SchedulerOptions options)
{
    /// <summary>A client is closed if neither it nor the queue for its memory has moved for this time (ms).</summary>
    private const int Patience = 2_000;

    /// <summary>The time for a request while others wait. A client that sends byte by byte never stalls.</summary>
    private const int MaxUpload = 120_000;

    /// <summary>
    /// A client whose replies have waited so long (ms) is a slow reader, and stays one for a time. Otherwise a cache
    /// that loads over a slow link would count as prompt between two of its replies.
    /// </summary>
    private const int SlowAfter = 500;

    private const int SlowFor = 10_000;

    private readonly HashSet<ClientChannel> _watched = [];
    private long _mostHeld;   // since the replies last drained
    private Instant _drainedAt;

    private ReplyBudget Budget => peer.Outbox.Clients.Budget;

    public void OnOpened(ClientChannel channel, Instant now)
    {
        channel.LoginDeadline = now + options.Timeout;
        _watched.Add(channel);
    }

    public void OnClosed(ClientChannel channel) => _watched.Remove(channel);

    /// <summary>The connection's state or its replies have changed.</summary>
    public void OnChanged(ClientChannel channel, Instant now)
    {
        var isStalled = channel.IsClosing || channel.Replies is { IsBlocked: true, Waiting: > 0 };
        if (isStalled && channel.StalledSince is null)
            _watched.Add(channel);
        channel.StalledSince = isStalled ? channel.StalledSince ?? now : null;
        if (channel.Replies.Waiting > 0)
        {
            channel.BehindSince ??= now;
            if (isStalled)
                channel.Client!.BehindUntil = new Instant(long.MaxValue);
        }
        else if (channel.BehindSince is { } since)
        {
            (channel.BehindSince, channel.Client!.BehindUntil) = (null, now - since > SlowAfter ? now + SlowFor : now);
        }
    }

    /// <summary>The host calls this a few times in each second.</summary>
    public void CloseOverdue(Instant now)
    {
        large.RenewWaiting();
        foreach (var holder in large.InTheWay)
        {
            var standsStill = now - large.MovedAt(holder) > Patience;
            if (holder.Awaits == Awaiting.Reader && standsStill && HasStalled(holder, now))
            {
                holder.Abort(CloseReason.StalledReader);
            }
            else if (holder is { Awaits: Awaiting.Bytes, IsClosed: false }
                && ((standsStill && now - holder.ReceivedAt > Patience && !holder.HasUnseenBytes)
                    || now - holder.FrameBeganAt > MaxUpload))
            {
                holder.Abort(CloseReason.UnfinishedRequest);
            }
        }

        if (ReadsStandStill(now))
            MakeRoomForReads(now);
        _watched.RemoveWhere(channel => channel is { LoginDeadline: null, StalledSince: null });
        foreach (var channel in _watched.ToArray())
        {
            if (channel.IsClosing && now - channel.StalledSince > options.Timeout)
                channel.Abort(CloseReason.HalfClosed);   // unless the peer has closed it, and has given a reason
            else if (now > channel.LoginDeadline && EndLogin(channel))
                channel.LoginDeadline = null;
        }
    }

    /// <summary>
    /// Events cannot wait for room, so this closes the connections that have most of them. If replaced values are the
    /// cause, it closes those that have stalled longest.
    /// </summary>
    public void KeepHardLimit()
    {
        if (!memory.IsOverHardLimit)
            return;
        var slowest = _watched.Where(channel => channel is { StalledSince: not null, Replies.Waiting: > 0 })
            .OrderByDescending(each => memory.HasTooManyReplaced ? 0 : Math.Max(each.UnsentEvents, Budget.SmallAnswer))
            .ThenBy(channel => channel.StalledSince?.Milliseconds);
        foreach (var channel in slowest.TakeWhile(_ => memory.IsOverHardLimit))
            channel.Abort(CloseReason.RepliesOverLimit);
    }

    private static bool HasStalled(ClientChannel channel, Instant now) =>
        now - channel.StalledSince > Patience && !channel.HasUnseenRoom;

    // New readers on a busy link can fill the whole budget. The queue then waits for seconds while they read.
    private bool ReadsStandStill(Instant now)
    {
        // Once the queue is stuck, only a new low counts. Otherwise replies that come and go could hide that for ever.
        var isStuck = now - peer.ReadsStalledSince > Patience;
        if (!isStuck)
            _mostHeld = Math.Max(_mostHeld, memory.Bytes);
        if (memory.Bytes < _mostHeld - (Budget.Limit / 32))
            (_mostHeld, _drainedAt) = (memory.Bytes, now);
        return isStuck && now - _drainedAt > Patience;
    }

    // A client that loses packets or reads very slowly seems to stall, too. So this closes only those that hold more
    // than their part of the amount beside which any read fits.
    private void MakeRoomForReads(Instant now)
    {
        // A watcher that reads more slowly than its events arrive never stalls, but frees no memory either.
        var holders = _watched
            .Where(channel => channel.Replies.IsBlocked)
            .Where(channel => HasStalled(channel, now) || channel.UnsentEvents > Budget.Limit / 2)
            .Select(channel => (Channel: channel, Bytes: channel.Replies.MeasureHeld()))
            .ToList();
        if (holders.Sum(holder => holder.Bytes) <= Budget.Negligible)
            return;
        foreach (var holder in holders.Where(holder => holder.Bytes > Budget.Negligible / holders.Count))
            holder.Channel.Abort(CloseReason.StalledReader);
    }

    // False if it is too early to tell whether the client has logged in.
    private bool EndLogin(ClientChannel channel)
    {
        if (channel.Client!.SessionId != 0)
            return peer.RequireIdentity(channel.Client);
        channel.Abort(CloseReason.NoSession);
        return true;
    }
}
