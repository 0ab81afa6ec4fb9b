using System.Buffers.Binary;
using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>
/// The format of a log file (<c>FileTxnLog</c>): a header of 16 bytes, then records. Each has an Adler-32 of the transaction, its length,
/// the transaction, and the byte 0x42. Zeros after the last record are reserved space.
/// </summary>
internal static class TxnLogFormat
{
    public const int HeaderLength = 16;
    public const int Magic = 0x5A4B4C47;   // "ZKLG"
    public const int Version = 2;
    public const int PrefixLength = 12;    // checksum and length
    public const byte EndOfRecord = 0x42;

    /// <summary>A transaction begins with a header of this length.</summary>
    public const int LeastTxn = 32;

    private const int ZxidOffset = 12;

    /// <summary>
    /// The most bytes that are written between two syncs, except for a single longer record. This limits what a crash can leave in a log:
    /// an incomplete record that is further from the end than this was complete once.
    /// </summary>
    public const int MaxGroup = 1024 * 1024;

    /// <summary>The bytes of the record of a transaction. A damaged length can make that more than an int holds.</summary>
    public static long RecordLength(int txnLength) => PrefixLength + (long)txnLength + 1;

    /// <summary>Reads the zxid of a transaction; false if the bytes are too few for one.</summary>
    public static bool TryReadZxid(ReadOnlySpan<byte> txn, out Zxid zxid)
    {
        var isLongEnough = txn.Length >= LeastTxn;
        zxid = isLongEnough ? new Zxid(BinaryPrimitives.ReadInt64BigEndian(txn[ZxidOffset..])) : default;
        return isLongEnough;
    }

    /// <summary>
    /// True if a transaction can directly follow another: it has the next zxid, or is the first of a later epoch. A standalone server has
    /// no epochs, and continues past the end of a counter.
    /// </summary>
    public static bool Follows(Zxid next, Zxid last) => next == last.Next || (next.Epoch > last.Epoch && next.Counter == 1);

    public static void WriteHeader(Span<byte> header)
    {
        header.Clear();
        BinaryPrimitives.WriteInt32BigEndian(header, Magic);
        BinaryPrimitives.WriteInt32BigEndian(header[4..], Version);
    }
}
