using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>
/// Counts the committed bytes that a learner may not have received, and that its master therefore still holds in
/// memory. They are counted in parts, each followed by a ping, because an observer acknowledges no transactions.
/// </summary>
internal sealed class LearnerBacklog
{
    private const int PartBytes = 256 * 1024;

    /// <summary>The headers of a transaction's PROPOSAL and COMMIT.</summary>
    private const int HeaderBytes = 40;

    private readonly Queue<(Zxid Last, long Ping, long Bytes)> _parts = new();
    private long _unfinished;

    public long Bytes { get; private set; }

    /// <summary>Counts a transaction. True if it completes a part: the master must then send the next ping.</summary>
    public bool Add(in Proposal committed, PingLog pings)
    {
        _unfinished += committed.Txn.Length + HeaderBytes;
        if (_unfinished < PartBytes)
            return false;
        _parts.Enqueue((committed.Zxid, pings.Sent + 1, _unfinished));
        Bytes += _unfinished;
        _unfinished = 0;
        return true;
    }

    /// <summary>Removes the parts that the learner has acknowledged, or whose ping it has answered.</summary>
    public void RemoveReceived(Zxid acked, PingLog pings)
    {
        while (_parts.TryPeek(out var part) && (part.Last <= acked || part.Ping <= pings.Answers))
            Bytes -= _parts.Dequeue().Bytes;
    }
}
