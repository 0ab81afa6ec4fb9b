using System.Buffers;
using Quoll.Core;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Hosting;

/// <summary>The result of reading a part of the history.</summary>
/// <param name="IsComplete">All of it was written.</param>
/// <param name="Missing">
/// The reason why the disk can't provide it; the host reports this to the peer (<see cref="QuorumPeer.OnHistoryMissing"/>). Null if the
/// host ended the reading.
/// </param>
internal readonly record struct HistoryReading(bool IsComplete, string? Missing = null);

/// <summary>Reads the parts of the history that a peer sends to a learner. The server may write to the files meanwhile.</summary>
internal static class HistoryReader
{
    /// <summary>Writes a part as packets.</summary>
    /// <param name="files">The server's files.</param>
    /// <param name="maxTxn">Longest valid transaction, in bytes.</param>
    /// <param name="part">The part that the peer has requested.</param>
    /// <param name="output">Receives the packets.</param>
    /// <param name="goesOn">Called after each transaction, or after some parts of a tree; false ends the reading.</param>
    public static HistoryReading Write(ServerFiles files, int maxTxn, PeerEffect part, IBufferWriter<byte> output, Func<bool> goesOn)
    {
        var stopped = false;
        try
        {
            var whole = part.Kind == PeerEffectKind.SendSnapshot
                ? SnapshotBody.Read(files.Disk, files.Snapshots, part.From, TakeTree)
                : new HistoryFiles(files.Disk, files.Snapshots, files.Logs, maxTxn).Read(part.Log, TakeTxn);
            if (whole && part.Kind == PeerEffectKind.SendSnapshot)
                LearnerPackets.WriteEndOfTree(output);
            return new HistoryReading(whole, whole || stopped ? null : "the data is no longer on disk");
        }
        catch (Exception e) when (IsFaultOfFile(e))
        {
            return new HistoryReading(false, e.Message);
        }

        bool TakeTree(ReadOnlyMemory<byte> bytes)
        {
            output.Write(bytes.Span);
            return GoesOn();
        }

        bool TakeTxn(Zxid zxid, ReadOnlySpan<byte> txn)
        {
            if (part.Kind == PeerEffectKind.SendLogAsInforms)
                LearnerPackets.WriteInform(output, zxid, txn);
            else
                LearnerPackets.WriteCommitted(output, zxid, txn);
            return GoesOn();
        }

        bool GoesOn() => !(stopped = !goesOn());
    }

    /// <summary>Returns why a snapshot is damaged; null if it is intact or gone, or if the reading was ended.</summary>
    /// <param name="files">The server's files.</param>
    /// <param name="snapshot">The snapshot's zxid.</param>
    /// <param name="goesOn">Called after some parts of the tree; false ends the reading.</param>
    public static string? FindDamage(ServerFiles files, Zxid snapshot, Func<bool> goesOn)
    {
        try
        {
            _ = SnapshotBody.Read(files.Disk, files.Snapshots, snapshot, _ => goesOn());
            return null;
        }
        catch (Exception e) when (IsFaultOfFile(e))
        {
            return e.Message;
        }
    }

    private static bool IsFaultOfFile(Exception e) =>
        e is IOException or UnauthorizedAccessException or InvalidDataException or StorageException;
}
