using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>
/// The replies of one turn of the peer. The thread that has run the turn sends them after it, while another may already run the next.
/// </summary>
internal sealed class ReplyBatch
{
    private const int MinShare = 1024;
    private const int MaxShare = 1024 * 1024;

    // Several threads may send at a time, but rarely more than two.
    private static readonly ReplyBatch?[] Idle = new ReplyBatch?[4];

    private readonly List<ReplySender> _senders = [];
    private LaneBuffer _bytes = new();
    private bool _isFannedOut;

    /// <summary>
    /// The bytes that each connection may send now. The sending thread may be the one that hears from the leader, so it
    /// must not send millions of events in one go.
    /// </summary>
    public int Share => _isFannedOut ? Math.Max(MaxShare / _senders.Count, MinShare) : MaxShare;

    /// <summary>Returns an empty batch.</summary>
    public static ReplyBatch Begin()
    {
        for (var i = 0; i < Idle.Length; i++)
        {
            if (Interlocked.Exchange(ref Idle[i], null) is { } idle)
                return idle;
        }

        return new ReplyBatch();
    }

    /// <summary>On the turn: takes the bytes of the lane, which gets an empty buffer for them.</summary>
    public ReadOnlyMemory<byte> Take(ClientLane lane)
    {
        _isFannedOut = lane.IsFannedOut;
        _bytes = lane.Exchange(_bytes);
        return _bytes.WrittenMemory;
    }

    /// <summary>On the turn: this thread sends the replies of a connection.</summary>
    public void Add(ReplySender sender) => _senders.Add(sender);

    /// <summary>After the turn: sends everything.</summary>
    public void Send()
    {
        foreach (var sender in _senders)
            sender.Send(this);
        _senders.Clear();
        _bytes.Clear();
        for (var i = 0; i < Idle.Length; i++)
        {
            if (Interlocked.CompareExchange(ref Idle[i], this, null) is null)
                return;
        }
    }
}
