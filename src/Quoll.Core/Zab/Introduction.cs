using System.Buffers.Binary;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>
/// The first packets of a learner. Anyone can connect to a leader's port, so this class also rejects what no server of the ensemble sends.
/// </summary>
internal static class Introduction
{
    private const int BeforeData = 4 + 8;

    /// <summary>The most bytes that a packet's other fields may take.</summary>
    private const int MaxHeaderSize = 64 * 1024;

    /// <summary>The learner's number, protocol version and configuration version.</summary>
    public static byte[] Of(Ensemble ensemble)
    {
        var info = new byte[24];
        BinaryPrimitives.WriteInt64BigEndian(info, ensemble.Self);
        BinaryPrimitives.WriteInt32BigEndian(info.AsSpan(8), Ensemble.ProtocolVersion);
        BinaryPrimitives.WriteInt64BigEndian(info.AsSpan(12), ensemble.Config.Version);
        Ensemble.QuollMark.CopyTo(info.AsSpan(20));
        return ensemble.TruncatesExactly ? info : info[..20];
    }

    /// <summary>Promises an epoch to the leader, and tells it how far this server's history reaches.</summary>
    public static void Promise(Ensemble ensemble, Link leader, int currentEpoch, bool asksForSnapshot)
    {
        Span<byte> data = stackalloc byte[8];
        BinaryPrimitives.WriteInt32BigEndian(data, currentEpoch);
        Ensemble.QuollMark.CopyTo(data[4..]);
        ensemble.Peers.Send(leader, PacketType.AckEpoch, ensemble.KnownLast, asksForSnapshot ? data : data[..4]);
    }

    /// <summary>The reason why these first bytes cannot become a packet; null if they can.</summary>
    public static string? FaultIn(ReadOnlySpan<byte> begun, long maxTxn)
    {
        if (begun.Length > maxTxn + MaxHeaderSize)
            return $"it sent a packet of more than {maxTxn + MaxHeaderSize} bytes, which is the limit";
        if (begun.Length < BeforeData + 4)
            return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(begun[BeforeData..]);
        return length >= -1 && length <= maxTxn + MaxHeaderSize
            ? null
            : $"it sent a packet with {length} bytes of data, which is not a valid length";
    }

    /// <summary>The reason why the sender cannot be a learner of this server; null if it can.</summary>
    /// <param name="info">The sender's description of itself.</param>
    /// <param name="epoch">The newest epoch that the sender claims to have promised.</param>
    /// <param name="self">This server.</param>
    public static string? FaultIn(LearnerInfo info, int epoch, long self)
    {
        if (info.ServerId == self)
            return $"duplicate server id: it claims this server's id, {self}. Check myid on both servers";

        // The next epoch after the largest number would be negative: no server could ever lead again.
        // Apache's server reports -1 if it has lost its disk and has db.autocreate=false. Its promise does not count.
        return epoch is >= -1 and < int.MaxValue ? null : $"server {info.ServerId} reports the invalid "
            + $"accepted epoch {epoch}";
    }
}
