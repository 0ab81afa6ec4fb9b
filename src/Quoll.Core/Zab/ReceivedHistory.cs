using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>
/// The transactions that a learner receives. They are logged at once. While a snapshot is received and saved, they are
/// only in memory, and are logged after the tree.
/// </summary>
internal sealed class ReceivedHistory(Ensemble ensemble)
{
    private Zxid _tree;
    private Zxid _acked;
    private readonly Queue<(Zxid Zxid, long Created, int Length)> _uncommitted = new();
    private long _uncommittedBytes;

    /// <summary>The received transactions that are not both applied and on disk yet.</summary>
    public Proposals Proposals { get; private set; } = new(ensemble.History.Last);

    /// <summary>The last transaction, or that after which the log is being truncated.</summary>
    public Zxid Last { get; private set; } = ensemble.History.Last;

    /// <summary>The leader's tree is not on disk yet.</summary>
    public bool IsInMemory { get; private set; }

    /// <summary>The size of the committed transactions that stay in memory because the disk is behind.</summary>
    public long BytesAwaitingDisk => Proposals.Synced < Proposals.Committed ? Proposals.Bytes - _uncommittedBytes : 0;

    public void BeginReceivedSnapshot(Zxid zxid)
    {
        IsInMemory = true;
        Last = _tree = zxid;
        Proposals = new Proposals(zxid);
    }

    /// <summary>The tree is on disk, and no file of another history is beside it.</summary>
    public void OnSnapshotAdopted(EpochTable table)
    {
        Invariant.Holds(IsInMemory);
        IsInMemory = false;

        // Transactions that were not committed when the tree was written are logged after it.
        ensemble.History.RestartAt(Proposals.Committed);
        ensemble.Keeper.OnReplaced(table, default);
        foreach (var proposal in Proposals)
            Log(proposal.Zxid, proposal.Txn);
    }

    public void Truncate(Zxid last, byte[] folderForCopy)
    {
        Last = last;
        ensemble.Disk.Add(DiskEffectKind.Truncate, last, folderForCopy);
    }

    /// <summary>The log was truncated, and now ends here. False if that is not where the leader wants it to end.</summary>
    public bool TryContinueAfter(Zxid last)
    {
        // No transaction has counter 0. Where the leader names such a zxid, the log that is left ends before it.
        if (Last.IsEpochStart ? last > Last : last != Last)
            return false;
        Proposals = new Proposals(last);
        return true;
    }

    /// <summary>
    /// An Apache leader begins to forward proposals before it reads the last zxid of the tree that it sends. The tree includes these.
    /// </summary>
    public bool IsInTree(Zxid zxid) => IsInMemory && zxid <= _tree;

    /// <summary>A gap or a repeated number must never get into the log.</summary>
    public bool MayFollow(Zxid zxid) => zxid.Epoch == Last.Epoch ? zxid == Last.Next : zxid.Epoch > Last.Epoch && zxid.Counter == 1;

    public void Add(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        Last = zxid;
        var created = ProtocolStats.TimeOf(txn);
        ensemble.Peers.Stats.AddAge(ensemble.Peers.Stats.UntilProposed, created);
        _uncommitted.Enqueue((zxid, created, txn.Length));
        _uncommittedBytes += txn.Length;
        var bytes = Proposals.Add(zxid, txn);
        if (!IsInMemory)
            Log(zxid, bytes);
    }

    /// <summary>False if the transaction is unknown, or one before it is not committed.</summary>
    public bool TryCommit(Zxid zxid)
    {
        if (zxid <= Proposals.Committed)
            return true;
        if (zxid > Proposals.Last || (zxid != Proposals.Committed.Next && zxid.Counter != 1))
            return false;
        Proposals.Commit(zxid);
        if (IsInMemory)
            Proposals.OnSynced(zxid);   // the tree that it is applied to is not on disk either
        while (_uncommitted.TryPeek(out var next) && next.Zxid <= zxid)
        {
            _uncommittedBytes -= _uncommitted.Dequeue().Length;
            ensemble.Peers.Stats.AddAge(ensemble.Peers.Stats.UntilCommitted, next.Created);
        }

        return true;
    }

    /// <summary>The learner has acknowledged the epoch, and with it all committed transactions.</summary>
    public void OnEpochAcknowledged() => _acked = Proposals.Committed;

    /// <summary>Acknowledges what is on disk. An Apache leader expects an acknowledgement of each transaction.</summary>
    public void Acknowledge(Link leader)
    {
        foreach (var proposal in Proposals.All)
        {
            if (proposal.Zxid <= _acked)
                continue;
            if (proposal.Zxid > Proposals.Synced)
                break;
            _acked = proposal.Zxid;
            ensemble.Peers.Send(leader, PacketType.Ack, _acked);
        }
    }

    private void Log(Zxid zxid, ReadOnlyMemory<byte> txn)
    {
        ensemble.OnLogging(txn.Span);
        ensemble.History.Append(zxid);
        ensemble.Disk.Add(DiskEffectKind.Append, zxid, txn);
    }
}
