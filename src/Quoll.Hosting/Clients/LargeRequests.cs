using Quoll.Core;
using Quoll.Core.Clients;

namespace Quoll.Hosting.Clients;

/// <summary>
/// Lets a large request leave its socket only when there is room for all of it. Without such a reservation, the halves
/// of many requests could fill the memory, and none could ever be completed. Slow senders keep their room for long, so
/// together they get only half of it.
/// </summary>
internal sealed class LargeRequests(QuorumPeer peer, RequestMemory memory)
{
    /// <summary>
    /// A fast sender's request passes the queue if there is room for so many like it. Otherwise a write of 20 KB would
    /// wait for a whole burst of large ones.
    /// </summary>
    private const int RequestsInRoom = 8;

    /// <summary>
    /// A sender is slow if the first bytes of a request take longer than this (ms). Without this test, a few slow
    /// uploads would block all large writes.
    /// </summary>
    private const int ProbeBytes = 32 * 1024, ProbeTime = 100;

    private readonly Queue<ClientChannel> _fast = [];
    private readonly Queue<ClientChannel> _slow = [];
    private readonly Dictionary<ClientChannel, long> _holders = [];   // each with its part of _heldBySlow
    private long _heldBySlow;
    private Instant _movedAt;
    private Instant _slowMovedAt;
    private Instant _countedAt;
    private int _waiting;   // at that time

    /// <summary>The connections that keep others waiting.</summary>
    public ClientChannel[] InTheWay => _fast.Count + _slow.Count > 0 ? [.. _holders.Keys] : [];

    private long Free => memory.Limit - memory.Bytes;

    /// <summary>The time at which the queue for a holder's room has formed, or has last called a connection.</summary>
    public Instant MovedAt(ClientChannel holder) => _slow.Count > 0 && _holders[holder] > 0 ? _slowMovedAt : _movedAt;

    /// <summary>True if the connection may receive more of its first frame. Otherwise it is in a queue.</summary>
    public bool TryContinue(ClientChannel channel, Instant now)
    {
        if (channel.Requests.Bytes.Length < RequestMemory.Small || _holders.ContainsKey(channel) || TryProbe(channel))
            return true;
        if (_fast.Count + _slow.Count == 0)
            _movedAt = now;
        if (_slow.Count == 0)
            _slowMovedAt = now;
        var isSlow = now - channel.FrameBeganAt > ProbeTime;
        if (isSlow || channel.Requests.Needed * RequestsInRoom > Free)
            (isSlow ? _slow : _fast).Enqueue(channel);
        else
            Reserve(channel, isSlow: false, now);
        return _holders.ContainsKey(channel);
    }

    /// <summary>Reserves room for the request whose turn it is, and returns its connection; null for none.</summary>
    public ClientChannel? CallNext(Instant now)
    {
        peer.Outbox.Clients.Stats.OnWaited(WaitReason.Budget, (now - _countedAt) * _waiting);
        (_countedAt, _waiting) = (now, _fast.Count + _slow.Count);
        var (fast, slow) = (FirstOf(_fast), FirstOf(_slow));
        if (_heldBySlow > 0 && _heldBySlow + slow?.Requests.Needed > memory.Limit / 2)
            slow = null;
        var next = slow is null || fast?.FrameBeganAt < slow.FrameBeganAt ? fast : slow;

        // Some room is left for smaller requests. One request always fits, however large jute.maxbuffer is.
        if (next is null || (_holders.Count > 0 && next.Requests.Needed > Free - (memory.Limit / 16)))
            return null;
        Reserve((next == slow ? _slow : _fast).Dequeue(), isSlow: next == slow, now);
        (_movedAt, _slowMovedAt) = (now, next == slow ? now : _slowMovedAt);
        return next;
    }

    /// <summary>The connection's first frame was taken or dropped.</summary>
    public void Release(ClientChannel channel, Instant now)
    {
        channel.FrameBeganAt = now;
        if (_holders.Count > 0 && _holders.Remove(channel, out var held))
            _heldBySlow -= held;
    }

    /// <summary>A client that the server does not read is not silent.</summary>
    public void RenewWaiting()
    {
        foreach (var channel in _fast.Concat(_slow))
            peer.OnClientMoved(channel.Client!);
    }

    private static ClientChannel? FirstOf(Queue<ClientChannel> queue)
    {
        ClientChannel? first;
        while (queue.TryPeek(out first) && first.Awaits != Awaiting.Room)
            queue.Dequeue();
        return first;
    }

    // The beginning of a long request shows how fast its client sends. The probes of hundreds of writers must leave
    // room for whole requests.
    private bool TryProbe(ClientChannel channel)
    {
        var requests = channel.Requests;
        if (requests.Needed <= ProbeBytes || requests.Bytes.Length >= ProbeBytes)
            return false;
        if (Free > memory.Limit / 3)
            requests.Reserve(ProbeBytes);
        return requests.IsReserved;
    }

    private void Reserve(ClientChannel channel, bool isSlow, Instant now)
    {
        channel.Requests.Reserve(channel.Requests.Needed);
        channel.FrameBeganAt = channel.ReceivedAt = now;
        _heldBySlow += _holders[channel] = isSlow ? channel.Requests.Needed : 0;
    }
}
