using Quoll.Core;
using Quoll.Core.Clients;

namespace Quoll.Hosting.Clients;

/// <summary>
/// Lets a large request leave its socket only when there is room for all of it. Without such a reservation, the halves
/// of many requests could fill the memory, and none could ever be completed.
/// </summary>
internal sealed class LargeRequests(QuorumPeer peer, RequestMemory memory)
{
    /// <summary>A request passes the queue if there is room for so many like it.</summary>
    private const int RequestsInRoom = 8;

    private readonly Queue<(ClientChannel Channel, Instant Since)> _waiting = [];
    private readonly HashSet<ClientChannel> _holders = [];

    /// <summary>The connections that keep others waiting.</summary>
    public ClientChannel[] InTheWay => _waiting.Count > 0 ? [.. _holders] : [];

    /// <summary>True if the connection may receive more of its first frame. Otherwise it is in the queue.</summary>
    public bool TryContinue(ClientChannel channel, Instant now)
    {
        // An announcement alone reserves nothing, because it costs the client only four bytes.
        if (channel.Requests.Bytes.Length < RequestMemory.Small || _holders.Contains(channel))
            return true;
        var mayPass = channel.Requests.Needed * RequestsInRoom <= memory.Limit - memory.Bytes;
        if (mayPass || (_waiting.Count == 0 && Fits(channel)))
        {
            Reserve(channel, now);
            return true;
        }

        _waiting.Enqueue((channel, now));
        return false;
    }

    /// <summary>Reserves room for the first connection of the queue, and returns that; null if there is none.</summary>
    public ClientChannel? CallNext(Instant now)
    {
        while (_waiting.TryPeek(out var first) && first.Channel.Awaits != Awaiting.Room)
            _waiting.Dequeue();
        if (!_waiting.TryPeek(out var next) || !Fits(next.Channel))
            return null;
        peer.Outbox.Clients.Stats.OnWaited(WaitReason.Budget, now - _waiting.Dequeue().Since);
        Reserve(next.Channel, now);
        return next.Channel;
    }

    /// <summary>The connection's first frame was taken or dropped.</summary>
    public void Release(ClientChannel channel)
    {
        if (_holders.Count > 0)
            _holders.Remove(channel);
    }

    /// <summary>A client that the server does not read is not silent.</summary>
    public void RenewWaiting()
    {
        foreach (var (channel, _) in _waiting)
            peer.OnClientMoved(channel.Client!);
    }

    // An eighth is left for smaller requests. One request always fits, however large jute.maxbuffer is.
    private bool Fits(ClientChannel channel) =>
        _holders.Count == 0 || memory.Bytes + channel.Requests.Needed <= memory.Limit - (memory.Limit / 8);

    private void Reserve(ClientChannel channel, Instant now)
    {
        channel.Requests.Reserve();
        channel.ReceivedAt = now;
        _holders.Add(channel);
    }
}
